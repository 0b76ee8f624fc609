/**
 * Keeps partial backups, and those that restores and releases ask for, from pushing out others
 * (rules G2, G12, G15).
 */
import type { ResticSnapshot } from './layout.ts';

export const DAY_MS = 86_400_000;
const WEEK_MS = 7 * DAY_MS;
const KEPT_FOR_A_WEEK = 10;

function manifestsByPlan(all: readonly ResticSnapshot[]): Iterable<ResticSnapshot[]> {
  const manifests = all.filter(({ isManifest }) => isManifest);
  return Map.groupBy(manifests, ({ mesh, kind, name }) => `${mesh} ${kind} ${name}`).values();
}

/** Returns the ids of the pre-release backups that may be deleted. `all` has the oldest first. */
export function expiredPreReleaseBackups(all: readonly ResticSnapshot[], now: number): string[] {
  const newestFirst = all.filter(({ isBeforeRelease }) => isBeforeRelease).reverse();
  return [...Map.groupBy(newestFirst, ({ name }) => name).values()]
    .flatMap((own) => own.filter(({ at }, newer) => now - at > (newer < KEPT_FOR_A_WEEK ? WEEK_MS : DAY_MS)))
    .map(({ id }) => id);
}

/**
 * Takes out of `old`, the ids that `keep` would delete, each superseded backup whose replacement stays. `all`
 * has the oldest first.
 */
export function exceptSupersededBackups(all: readonly ResticSnapshot[], old: readonly string[]): Set<string> {
  const left = new Set(old);
  const newestFirst = all.filter(({ isPartial }) => !isPartial).reverse();
  for (const own of manifestsByPlan(newestFirst))
    for (const [at, { id }] of own.entries()) {
      const next = own[at - 1];
      if (next?.supersedes && !left.has(next.id)) left.delete(id);
    }
  return left;
}

/** Each retry of a failed backup leaves a partial one. After a day, only the last one of each day stays. */
export function repeatedPartialBackups(all: readonly ResticSnapshot[], now: number): string[] {
  const dayOf = ({ at }: ResticSnapshot): number => Math.floor(at / DAY_MS);
  const repeats = (one: ResticSnapshot, next?: ResticSnapshot): boolean =>
    one.lacks !== undefined && one.lacks === next?.lacks && !next.supersedes && dayOf(one) === dayOf(next);
  return [...manifestsByPlan(all)]
    .flatMap((own) => own.filter((one, at) => now - one.at > DAY_MS && repeats(one, own[at + 1])))
    .map(({ id }) => id);
}

/**
 * Adds to `old` each partial backup that has no whole one left before it to take its absent volumes from.
 * While the newest backup is partial, none of that name goes. `all` has the oldest first.
 */
export function withPartialBackups(all: readonly ResticSnapshot[], old: ReadonlySet<string>): Set<string> {
  const doomed = new Set<string>();
  for (const own of manifestsByPlan(all)) {
    if (own.findLast(({ isBeforeRelease }) => !isBeforeRelease)?.isPartial) continue;
    let isLenderGone = true;
    for (const { id, isPartial } of own) {
      if (!isPartial) isLenderGone = old.has(id);
      if (isLenderGone) doomed.add(id);
    }
  }
  return doomed;
}
