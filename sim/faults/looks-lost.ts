/** For a while, an agent gets no answer when it asks whether its host has a device or a path. */
import { recover } from '../engine/engine.ts';
import { lasting } from './lasting.ts';

export const looksLost = lasting({
  what: 'looks-lost',
  leastMs: 5_000,
  mostMs: 60_000,
  begin: ({ engine }) => {
    engine.trouble.ignores = ({ op }) => op === 'look';
  },
  end: ({ engine }) => recover(engine),
});
