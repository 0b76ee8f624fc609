/** Keeps apart the backups of meshes that have written to one repository side by side (rule G9). Pure. */

import { ApiError } from '../../base/api-error.ts';
import type { ResticSnapshot } from '../backups/layout.ts';
import { floorToSecond, toIsoSecond } from './seconds.ts';

/** A mesh that has made no backup for this long has given way to the one that went on. */
const RIVAL_MS = 35 * 24 * 3_600_000;

const lastMomentOf = ({ at, dataAt = at }: ResticSnapshot): number => Math.max(at, dataAt);

const firstTimeOf = (all: readonly ResticSnapshot[], { mesh, at }: ResticSnapshot): number =>
  all.find((one) => one.mesh === mesh)?.at ?? at;

/** Finds the newest backup of this mesh, or else of one that went on after the mesh of `newest` had begun. */
function rivalOf(all: readonly ResticSnapshot[], newest: ResticSnapshot, self: string) {
  if (newest.mesh === self) return undefined;
  const since = Math.max(firstTimeOf(all, newest), newest.at - RIVAL_MS);
  return (
    all.findLast(({ mesh }) => mesh === self) ??
    all.findLast(({ mesh, at }) => mesh !== newest.mesh && at >= since)
  );
}

/**
 * Leaves out what other meshes have saved since the wanted one began. If that mesh is in doubt and `asks` is
 * set, it throws a one-line error with the times that choose one. Otherwise this mesh's own backups win.
 * `all` has the oldest first.
 */
export function withoutRivals<One extends ResticSnapshot>(
  all: readonly One[],
  self: string,
  { atMs = Number.POSITIVE_INFINITY, asks = false }: { atMs?: number | undefined; asks?: boolean },
): readonly One[] {
  const early = all.filter(({ at }) => floorToSecond(at) <= atMs);
  const named = early.filter((one) => [one.at, lastMomentOf(one)].map(floorToSecond).includes(atMs));
  const newest = named.findLast(({ mesh }) => mesh === self) ?? named.at(-1) ?? early.at(-1);
  if (!newest) return all;
  const rival = named.length > 0 ? undefined : rivalOf(early, newest, self);
  if (rival && asks) {
    const flag = (one: ResticSnapshot): string => `--at ${toIsoSecond(lastMomentOf(one))}`;
    const [first, second] = [rival, newest].sort((a, b) => firstTimeOf(all, a) - firstTimeOf(all, b));
    const choices =
      rival.mesh === self
        ? `${flag(rival)} for this mesh's own, or ${flag(newest)} for the other's`
        : `${flag(first!)} for the mesh that began first, or ${flag(second!)} for the other`;
    throw new ApiError('BAD_REQUEST', `these backups are from two meshes: choose ${choices}`);
  }
  const wanted = rival?.mesh === self ? rival : newest;
  const since = firstTimeOf(all, wanted);
  return all.filter(({ mesh, at }) => mesh === wanted.mesh || at < since);
}
