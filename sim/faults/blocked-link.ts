/**
 * Datagrams pass between two hosts, but their agents' connections carry nothing. If both hosts are the same,
 * that holds for all its links. With `number` 1 new connections still open, as with a wrong MTU.
 */
import { randomBelow } from '../../protocol/base/random.ts';
import type { Host } from '../machine/host.ts';
import type { Mesh } from '../mesh/mesh.ts';
import { pairOf } from '../network/paths.ts';
import { pick } from '../run/event.ts';
import { lasting } from './lasting.ts';

const pairsOf = (mesh: Mesh, host: Host, other = host.name): string[] =>
  mesh.hosts
    .filter((one) => one !== host && (other === host.name || other === one.name))
    .map(({ id }) => pairOf(host.id, id));

export const blockedLink = lasting({
  what: 'blocked-link',
  leastMs: 2_000,
  mostMs: 90_000,
  draw: (mesh, random) => ({ other: pick(random, mesh.hosts).name, number: randomBelow(random, 2) }),
  begin: (host, { other, number }, mesh) => {
    for (const pair of pairsOf(mesh, host, other))
      mesh.net.paths.blocked.set(pair, number === 1 ? 'data' : 'connects');
  },
  end: (host, { other }, mesh) => {
    for (const pair of pairsOf(mesh, host, other)) mesh.net.paths.blocked.delete(pair);
  },
});
