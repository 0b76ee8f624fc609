/**
 * Queues to neighbours overflow: some floods never arrive, though all connections stay. Only comparing
 * digests finds the gaps.
 */
import { randomFraction } from '../../protocol/base/random.ts';
import { lasting } from './lasting.ts';

export const floodsLost = lasting({
  what: 'floods-lost',
  leastMs: 2000,
  mostMs: 60000,
  draw: (_mesh, random) => ({ share: 0.1 + randomFraction(random) * 0.8 }),
  begin: (_host, { share = 0 }, { net }) => {
    net.floodLoss = share;
  },
  end: (_host, _args, { net }) => {
    net.floodLoss = 0;
  },
});
