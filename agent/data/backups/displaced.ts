/** Keeps the backups that restores and releases ask for from pushing out others (rules G12, G15). */
import type { ResticSnapshot } from './layout.ts';

export const DAY_MS = 86_400_000;
const WEEK_MS = 7 * DAY_MS;
const KEPT_FOR_A_WEEK = 10;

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
  const newestFirst = all.filter(({ isManifest }) => isManifest).reverse();
  for (const own of Map.groupBy(newestFirst, ({ mesh, kind, name }) => `${mesh} ${kind} ${name}`).values())
    for (const [at, { id }] of own.entries()) {
      const next = own[at - 1];
      if (next?.supersedes && !left.has(next.id)) left.delete(id);
    }
  return left;
}
