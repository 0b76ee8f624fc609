/** Up to three in ten packets from one host to another are lost. */
import { randomFraction } from '../../protocol/base/random.ts';
import { wayTo } from '../mesh/mesh.ts';
import { pick } from '../run/event.ts';
import { lasting } from './lasting.ts';

export const badLink = lasting({
  what: 'bad-link',
  leastMs: 1000,
  mostMs: 90000,
  draw: (mesh, random) => ({ other: pick(random, mesh.hosts).name, share: randomFraction(random) * 0.3 }),
  begin: (host, { other = '', share = 0 }, mesh) =>
    void mesh.net.paths.lossy.set(wayTo(mesh, host, other), share),
  end: (host, { other = '' }, mesh) => void mesh.net.paths.lossy.delete(wayTo(mesh, host, other)),
});
