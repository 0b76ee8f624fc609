/**
 * Lists with one entry for each host or slot, sorted by its id. Only the entries that have changed are
 * computed again, since such lists can have thousands. A list is immutable, so a reader that gets the same
 * list again knows that nothing has changed.
 */

export interface SortedListKind<T> {
  idOf(entry: T): string;
  isSame(a: T, b: T): boolean;
}

export const ID_LIST_KIND: SortedListKind<string> = { idOf: (id) => id, isSame: (a, b) => a === b };

/**
 * Returns the list with new entries for these ids. `entryOf` gives undefined for an id that is not to be in
 * it.
 */
export function updateSorted<T>(
  kind: SortedListKind<T>,
  list: readonly T[],
  ids: Iterable<string>,
  entryOf: (id: string) => T | undefined,
): readonly T[] {
  let copy: T[] | undefined;
  for (const id of ids) {
    const at = placeInSorted(kind, copy ?? list, id);
    const there = (copy ?? list)[at];
    const held = there !== undefined && kind.idOf(there) === id ? there : undefined;
    const next = entryOf(id);
    if (held === undefined || next === undefined ? held === next : kind.isSame(held, next)) continue;
    copy ??= list.slice();
    if (next === undefined) copy.splice(at, 1);
    else copy.splice(at, held === undefined ? 0 : 1, next);
  }
  return copy ?? list;
}

export const isInSortedList = (ids: readonly string[], id: string): boolean =>
  ids[placeInSorted(ID_LIST_KIND, ids, id)] === id;

/** Returns the index that the entry with this id has, or would have. */
export function placeInSorted<T>(
  { idOf }: Pick<SortedListKind<T>, 'idOf'>,
  list: readonly T[],
  id: string,
): number {
  let [low, high] = [0, list.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (idOf(list[middle]!) < id) low = middle + 1;
    else high = middle;
  }
  return low;
}
