/** Describes configs, secrets and logins for operators, never with their content. */

import type { FileKind, StoredFile } from '../../base/contract/files.ts';
import type { State } from '../../base/state.ts';
import { hlcWall, isoText, LAST_DATE_MS, stampedAt } from '../../base/time.ts';
import { usesOf } from '../../model/files/uses.ts';
import { exposedTo } from '../../model/objects/exposed.ts';
import { declaringStack, type Version, versions } from '../../model/objects/files/versions.ts';
import { backupSecretsOf, backupSettingsOf } from '../../model/services/backups.ts';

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

const exposure = (hosts: string[]): Pick<StoredFile, 'exposedTo'> =>
  hosts.length > 0 ? { exposedTo: hosts } : {};
