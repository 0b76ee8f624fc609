/** Describes configs, secrets and logins for operators, never with their content. */

import { mayHaveOldFiles } from '../../auction/jobs/job-files.ts';
import type { FileKind, StoredFile } from '../../base/contract/files.ts';
import type { State } from '../../base/state.ts';
import { hlcWall, isoText, LAST_DATE_MS, stampedAt } from '../../base/time.ts';
import { usesOf } from '../../model/files/uses.ts';
import { readerNames } from '../../model/objects/exposed.ts';
import { declaringStack, newestOf, type Version, versions } from '../../model/objects/files/versions.ts';
import { backupSecretsOf, backupSettingsOf } from '../../model/services/backups.ts';
import { removedHosts } from '../../rows/records/merge.ts';

/** The newest version of each file of this kind, by name. */
export function listFiles(state: State, kind: FileKind): StoredFile[] {
  const newest = new Map<string, Version>();
  for (const version of versions(state.table).toReversed())
    if (version.kind === kind) newest.set(version.name, version);
  return [...newest.values()]
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .map((version) => fileInfo(state, version));
}

export const fileInfo = (state: State, { id, kind, name, stack, bytes }: Version): StoredFile => ({
  kind,
  name,
  stack,
  declaredBy: declaringStack(state.table, kind, name),
  version: id,
  at: isoText(Math.min(LAST_DATE_MS, hlcWall(stampedAt(id)))),
  bytes,
  services: [...state.services.values()]
    .filter(
      ({ spec, next }) =>
        [...usesOf(spec), ...usesOf(next?.spec ?? spec)].some(
          (use) => use.kind === kind && use.name === name,
        ) ||
        (kind === 'secret' && backupSecretsOf(spec).includes(name)),
    )
    .map((service) => service.name)
    .sort(),
  ...exposure(exposedTo(state, kind, name)),
  ...(kind === 'secret' && isBackupPassword(state, name) && { isBackupPassword: true }),
});

export const isBackupPassword = ({ services }: State, name: string): boolean =>
  [...services.values()].some(({ spec }) => backupSettingsOf(spec).some(({ password }) => password === name));

/** Names the removed hosts that could read the newest version, or one to which a service has rolled back. */
export function exposedTo(state: State, kind: FileKind, name: string): string[] {
  if (removedHosts(state.table).size === 0) return [];
  const used = [...state.services.values()]
    .flatMap((service) => (mayHaveOldFiles(state, service) ? [] : usesOf(service.spec)))
    .filter((use) => use.kind === kind && use.name === name);
  const ids = new Set([newestOf(state.table, kind, name) ?? [], used].flat().map(({ id }) => id));
  return readerNames(state, [...ids]);
}

const exposure = (hosts: string[]): Pick<StoredFile, 'exposedTo'> =>
  hosts.length > 0 ? { exposedTo: hosts } : {};
