/** Keeps apart the backups of meshes that have written to one repository side by side (rule G9). Pure. */

import { ApiError } from '../../base/api-error.ts';
import type { ResticSnapshot } from '../backups/layout.ts';
import { floorToSecond, toIsoSecond } from './seconds.ts';

/** A mesh that has made no backup for this long has given way to the one that went on. */
const RIVAL_MS = 35 * 24 * 3_600_000;

const lastMomentOf = ({ at, dataAt = at }: ResticSnapshot): number => Math.max(at, dataAt);

const firstTimeOf = (all: readonly ResticSnapshot[], { mesh, at }: ResticSnapshot): number =>
  all.find((one) => one.mesh === mesh)?.at ?? at;

const secondsOf = (one: ResticSnapshot): number[] => [lastMomentOf(one), one.at].map(floorToSecond);

/** Finds the backup that has begun or ended in this second. This mesh comes first, then the oldest one. */
function namedBy(all: readonly ResticSnapshot[], atMs: number, self: string): ResticSnapshot | undefined {
  const named = all.filter((one) => secondsOf(one).includes(atMs));
  return (
    named.findLast(({ mesh }) => mesh === self) ??
    named.sort((a, b) => firstTimeOf(all, b) - firstTimeOf(all, a)).at(-1)
  );
}

/**
 * Offers the newest time that chooses this mesh. A copy has the schedule of its original, so their backups
 * often share a second.
 */
function offerOf(all: readonly ResticSnapshot[], mesh: string, self: string, whose: string): string[] {
  const time = all
    .filter((one) => one.mesh === mesh)
    .reverse()
    .flatMap(secondsOf)
    .find((second) => namedBy(all, second, self)?.mesh === mesh);
  return time === undefined ? [] : [`--at ${toIsoSecond(time)} for ${whose}`];
}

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
  const named = namedBy(early, atMs, self);
  const newest = named ?? early.at(-1);
  if (!newest) return all;
  const rival = named ? undefined : rivalOf(early, newest, self);
  if (rival && asks) {
    const isOwn = rival.mesh === self;
    const [first, second] =
      isOwn || firstTimeOf(all, rival) <= firstTimeOf(all, newest) ? [rival, newest] : [newest, rival];
    const choices = [
      ...offerOf(early, first.mesh, self, isOwn ? 'this mesh' : 'the mesh that began first'),
      ...offerOf(early, second.mesh, self, 'the other'),
    ];
    throw new ApiError('BAD_REQUEST', `these backups are from two meshes: choose ${choices.join(', or ')}`);
  }
  const wanted = rival?.mesh === self ? rival : newest;
  const since = firstTimeOf(all, wanted);
  return all.filter(({ mesh, at }) => mesh === wanted.mesh || at < since);
}
