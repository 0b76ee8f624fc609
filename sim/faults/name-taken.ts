/** A foreign container has just taken the name that a new container is to get. */
import { randomFraction } from '../../protocol/base/random.ts';
import { lasting } from './lasting.ts';

export const nameTaken = lasting({
  what: 'name-taken',
  leastMs: 1000,
  mostMs: 60000,
  draw: (_mesh, random) => ({ share: randomFraction(random) }),
  begin: ({ engine }, { share = 0 }) => {
    engine.trouble.nameTaken = share;
  },
  end: ({ engine }) => {
    engine.trouble.nameTaken = 0;
  },
});
