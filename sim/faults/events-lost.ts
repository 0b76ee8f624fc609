/**
 * A container engine sends no events for a while. Its agent learns what it missed from the next list of
 * containers.
 */
import { recover } from '../engine/engine.ts';
import { lasting } from './lasting.ts';

export const eventsLost = lasting({
  what: 'events-lost',
  leastMs: 500,
  mostMs: 60000,
  begin: ({ engine }) => {
    engine.trouble.losesEvents = true;
  },
  end: ({ engine }) => recover(engine),
});
