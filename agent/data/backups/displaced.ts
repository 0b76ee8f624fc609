/** Keeps the backup after a restore from pushing out the last copy of the discarded writes (rule G12). */
import type { Snapshot } from './layout.ts';

/** A superseded backup stays as long as the one that has taken its place. `all`: the oldest first; `old`: the ids that `keep` would delete. */
export function withoutDisplaced(all: readonly Snapshot[], old: readonly string[]): Set<string> {
  const left = new Set(old);
  const newestFirst = all.filter(({ isManifest }) => isManifest).reverse();
  for (const own of Map.groupBy(newestFirst, ({ mesh, kind, name }) => `${mesh} ${kind} ${name}`).values())
    for (const [at, { id }] of own.entries()) {
      const next = own[at - 1];
      if (next?.supersedes && !left.has(next.id)) left.delete(id);
    }
  return left;
}
