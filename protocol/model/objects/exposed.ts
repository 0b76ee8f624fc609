/** Finds the secrets, logins, certificates and targets of alerts that a removed host could read (rule S2). */

import type { FileKind } from '../../base/contract/files.ts';
import type { AlertTarget } from '../../base/contract/notify.ts';
import type { State } from '../../base/state.ts';
import { hostName } from '../../membership/verdict/view.ts';
import { removedHosts } from '../../rows/records/merge.ts';
import { newestFileVersion } from './files/versions.ts';
import { removedKeyHolders } from './keys.ts';
import { loadObjects } from './store.ts';
import type { ObjectType } from './type.ts';
import { alertTargetType } from './types/target.ts';

/** True if a removed host has the key of the newest version. */
export function isExposedToRemoved(state: State, kind: FileKind, name: string): boolean {
  const id = removedHosts(state.table).size > 0 ? newestFileVersion(state.table, kind, name)?.id : undefined;
  return id !== undefined && removedKeyHolders(state, id).length > 0;
}

/** Lists the targets of alerts whose address removed hosts could read, with the names of these hosts. */
export const exposedAlertTargets = (state: State) =>
  objectsExposedToRemoved<AlertTarget>(state, alertTargetType);

export const objectsExposedToRemoved = <T>(
  state: State,
  type: ObjectType<T>,
): { name: string; value: T | null; hosts: string[] }[] =>
  loadObjects(state, type)
    .map(({ id, name, value }) => ({ name, value, hosts: removedReaderNames(state, [id]) }))
    .filter(({ hosts }) => hosts.length > 0);

export function removedReaderNames(state: State, ids: string[]): string[] {
  const hosts = ids.flatMap((id) => removedKeyHolders(state, id));
  return [...new Set(hosts.map((host) => hostName(state, host)))].sort();
}
