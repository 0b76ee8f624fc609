/** Applies the changes of `GET /state` to its first answer. */
import type { ListChange, MeshState, StateChange } from '../contract/state.ts';

export const MESH_STATE_LISTS = [
  'hosts',
  'services',
  'tasks',
  'volumes',
  'domains',
  'files',
  'troubles',
  'addresses',
] as const;

export const compareByKey = (a: { key: string }, b: { key: string }): number =>
  a.key < b.key ? -1 : Number(a.key > b.key);

/** Returns the state after a change. Lists and entries that have not changed stay the same objects. */
export function applyStateChange(state: MeshState, change: StateChange): MeshState {
  const changed = MESH_STATE_LISTS.map((list) => [
    list,
    changedList<{ key: string }>(state[list] ?? [], change[list]),
  ]);
  return Object.fromEntries(changed);
}

function changedList<T extends { key: string }>(list: T[], change: ListChange<T> | undefined): T[] {
  if (!change) return list;
  const dropped = new Set([...change.gone, ...change.put.map(({ key }) => key)]);
  return [...list.filter(({ key }) => !dropped.has(key)), ...change.put].sort(compareByKey);
}
