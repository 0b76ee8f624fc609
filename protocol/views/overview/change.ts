/**
 * Compares two overviews. An entry that has not changed is the same object in both, so nothing is compared
 * twice.
 */
import type { ListChange, MeshState, StateChange } from '../../base/contract/state.ts';
import { compareByKey, MESH_STATE_LISTS } from '../../base/formats/state.ts';
import { sameValue } from '../../base/wire/same.ts';

interface Entry {
  key: string;
}

/**
 * Sorts the new entries, and keeps the old object of each entry that is the same. Returns the old list if all
 * are.
 */
export function reuseUnchanged<T extends Entry>(
  old: T[],
  fresh: T[],
  isSame: (a: T, b: T) => boolean = sameValue,
): T[] {
  const before = new Map(old.map((entry) => [entry.key, entry]));
  const list = fresh
    .map((entry) => {
      const known = before.get(entry.key);
      return known && (known === entry || isSame(known, entry)) ? known : entry;
    })
    .sort(compareByKey);
  return list.length === old.length && list.every((entry, at) => entry === old[at]) ? old : list;
}

/** Returns null if nothing has changed. */
export function diffMeshStates(from: MeshState, to: MeshState): StateChange | null {
  const lists = MESH_STATE_LISTS.filter((list) => from[list] !== to[list]);
  if (lists.length === 0) return null;
  return Object.fromEntries(lists.map((list) => [list, listChange(from[list] ?? [], to[list] ?? [])]));
}

function listChange(from: readonly Entry[], to: readonly Entry[]): ListChange<Entry> {
  const before = new Map(from.map((entry) => [entry.key, entry]));
  const put = to.filter((entry) => before.get(entry.key) !== entry);
  for (const { key } of to) before.delete(key);
  return { put, gone: [...before.keys()] };
}
