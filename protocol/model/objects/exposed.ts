/** Finds the secrets, logins, certificates and targets of alerts that a removed host could read (rule S2). */

import type { FileKind } from '../../base/contract/files.ts';
import type { Target } from '../../base/contract/notify.ts';
import type { State } from '../../base/state.ts';
import { hostName } from '../../membership/verdict/view.ts';
import { removedHosts } from '../../rows/records/merge.ts';
import { newestOf } from './files/versions.ts';
import { removedReaders } from './keys.ts';
import { list } from './store.ts';
import type { ObjectType } from './type.ts';
import { target } from './types/target.ts';

/** True if a removed host has the key of the newest version. */
export function isExposed(state: State, kind: FileKind, name: string): boolean {
  const id = removedHosts(state.table).size > 0 ? newestOf(state.table, kind, name)?.id : undefined;
  return id !== undefined && removedReaders(state, id).length > 0;
}

/** Lists the targets of alerts whose address removed hosts could read, with the names of these hosts. */
export const exposedTargets = (state: State) => exposedObjects<Target>(state, target);

export const exposedObjects = <T>(
  state: State,
  type: ObjectType<T>,
): { name: string; value: T | null; hosts: string[] }[] =>
  list(state, type)
    .map(({ id, name, value }) => ({ name, value, hosts: readerNames(state, [id]) }))
    .filter(({ hosts }) => hosts.length > 0);

export function readerNames(state: State, ids: string[]): string[] {
  const hosts = ids.flatMap((id) => removedReaders(state, id));
  return [...new Set(hosts.map((host) => hostName(state, host)))].sort();
}
