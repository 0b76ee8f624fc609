/** Describes configs, secrets and logins for operators, never with their content. */

import { mayHaveOldConfigs } from '../../auction/jobs/job-files.ts';
import type { FileKind, StoredFile } from '../../base/contract/files.ts';
import type { State } from '../../base/state.ts';
import { hlcOfStamp, hlcWall, isoText, MAX_DATE_MS } from '../../base/time.ts';
import { fileUses } from '../../model/files/uses.ts';
import { removedReaderNames } from '../../model/objects/exposed.ts';
import {
  allFileVersions,
  declaringStack,
  type FileVersion,
  newestFileVersion,
} from '../../model/objects/files/versions.ts';
import { backupSecretsOf, backupSettingsOf } from '../../model/services/backups.ts';
import { removedHosts } from '../../rows/records/merge.ts';

/** The newest version of each file of this kind, by name. */
export function listStoredFiles(state: State, kind: FileKind): StoredFile[] {
  const newest = new Map<string, FileVersion>();
  for (const version of allFileVersions(state.table).toReversed())
    if (version.kind === kind) newest.set(version.name, version);
  return [...newest.values()]
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .map((version) => storedFileInfo(state, version));
}

export const storedFileInfo = (state: State, { id, kind, name, stack, bytes }: FileVersion): StoredFile => ({
  kind,
  name,
  stack,
  declaredBy: declaringStack(state.table, kind, name),
  version: id,
  at: isoText(Math.min(MAX_DATE_MS, hlcWall(hlcOfStamp(id)))),
  bytes,
  services: [...state.services.values()]
    .filter(
      ({ spec, next }) =>
        [...fileUses(spec), ...fileUses(next?.spec ?? spec)].some(
          (use) => use.kind === kind && use.name === name,
        ) ||
        (kind === 'secret' && backupSecretsOf(spec).includes(name)),
    )
    .map((service) => service.name)
    .sort(),
  ...exposure(removedReadersOf(state, kind, name)),
  ...(kind === 'secret' && isBackupPassword(state, name) && { isBackupPassword: true }),
});

export const isBackupPassword = ({ services }: State, name: string): boolean =>
  [...services.values()].some(({ spec }) => backupSettingsOf(spec).some(({ password }) => password === name));

/** Names the removed hosts that could read the newest version, or one to which a service has rolled back. */
export function removedReadersOf(state: State, kind: FileKind, name: string): string[] {
  if (removedHosts(state.table).size === 0) return [];
  const used = [...state.services.values()]
    .flatMap((service) => (mayHaveOldConfigs(state, service) ? [] : fileUses(service.spec)))
    .filter((use) => use.kind === kind && use.name === name);
  const ids = new Set([newestFileVersion(state.table, kind, name) ?? [], used].flat().map(({ id }) => id));
  return removedReaderNames(state, [...ids]);
}

const exposure = (hosts: string[]): Pick<StoredFile, 'exposedTo'> =>
  hosts.length > 0 ? { exposedTo: hosts } : {};
