/** Datagrams of all hosts arrive twice or in another order. */
import { randomBelow, randomFraction } from '../../protocol/base/random.ts';
import { lasting } from './lasting.ts';

export const disorder = lasting({
  what: 'disorder',
  leastMs: 5000,
  mostMs: 120000,
  draw: (_mesh, random) => ({ share: randomFraction(random) * 0.5, number: randomBelow(random, 50) }),
  begin: (_host, { share = 0, number = 0 }, { net }) => {
    net.paths.duplicates = share;
    net.paths.reordered = number / 100;
  },
  end: (_host, _args, { net }) => {
    net.paths.duplicates = 0;
    net.paths.reordered = 0;
  },
});
