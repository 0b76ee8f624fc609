/** A machine has no CPU to spare, so each turn of its agent comes late. */
import { randomFraction } from '../../protocol/base/random.ts';
import { lasting } from './lasting.ts';

export const slow = lasting({
  what: 'slow',
  leastMs: 1000,
  mostMs: 90000,
  draw: (_mesh, random) => ({ ms: Math.round(randomFraction(random) ** 2 * 800) }),
  begin: (host, { ms = 0 }) => {
    host.slowMs = ms;
  },
  end: (host) => {
    host.slowMs = 0;
  },
});
