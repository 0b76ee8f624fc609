/** Starts of containers fail with a server error, or time out although they succeed. */
import { randomBelow, randomFraction } from '../../protocol/base/random.ts';
import { lasting } from './lasting.ts';

export const engineErrors = lasting({
  what: 'engine-errors',
  leastMs: 1000,
  mostMs: 60000,
  draw: (_mesh, random) => ({ share: randomFraction(random) ** 2, number: randomBelow(random, 60) }),
  begin: ({ engine }, { share = 0, number = 0 }) => {
    engine.trouble.failing = share;
    engine.trouble.timingOut = number / 100;
  },
  end: ({ engine }) => {
    engine.trouble.failing = 0;
    engine.trouble.timingOut = 0;
  },
});
