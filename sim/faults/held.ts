/**
 * Tells whether a host's store may be lost without losing any row. Faults check this when they act, so that
 * the answer is right in a replay too.
 */
import type { Host } from '../machine/host.ts';
import { alive, type Mesh, stateOf } from '../mesh/mesh.ts';

/**
 * True if every host runs and all hold the same rows on disk. Rows that are held aside are in memory only, so
 * there must be none.
 */
export function isHeldByOthers(mesh: Mesh, host: Host): boolean {
  const live = alive(mesh);
  if (!host.agent || live.length < 2 || live.length < mesh.hosts.filter(({ isGone }) => !isGone).length)
    return false;
  if (live.some((other) => other.disk.lies || stateOf(other).table.aside.size > 0)) return false;
  // Rows that came while a disk was full are in memory only until the host has written them again.
  if (live.some((other) => stateOf(other).commands.readOnly !== null)) return false;
  const digests = new Set(live.map((other) => stateOf(other).table.digest.join()));
  return digests.size === 1 && live.every((other) => other.disk.underWay.size === 0 && !other.disk.isFull);
}
