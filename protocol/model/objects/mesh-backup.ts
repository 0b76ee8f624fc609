/** Reads the settings of the mesh's repository, and decides who may open it (rules U13, U14). */
import type { MeshBackupSettings, ResticRepo } from '../../base/contract/backups.ts';
import { isSameResticPassword, normalizeRepository } from '../../base/formats/backups.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { isOperator } from './readers.ts';
import { loadObject } from './store.ts';
import {
  type BackupPauseForRestore,
  backupPausesType,
  MESH_BACKUP_OBJECT_NAME,
  meshBackupKeyType,
  meshBackupType,
} from './types/mesh-backup.ts';

export const meshBackupOf = (state: State): MeshBackupSettings | null =>
  loadObject(state, meshBackupType, MESH_BACKUP_OBJECT_NAME);

export function isMeshBackupPassword(state: State, password: string): boolean {
  const key = loadObject(state, meshBackupKeyType, MESH_BACKUP_OBJECT_NAME);
  return key !== null && isSameResticPassword(key.password, password);
}

/**
 * False if the host is a worker and the repository is the mesh's. That is also recognized by the password,
 * since an address can be written in several ways.
 */
export function mayHostOpenBackupRepo(state: State, { to, password }: ResticRepo, host: HostId): boolean {
  const own = meshBackupOf(state);
  const isOwnAddress = own !== null && normalizeRepository(own.to) === normalizeRepository(to);
  return isOperator(state, host) || !(isOwnAddress || isMeshBackupPassword(state, password));
}

export const backupPausesOf = (state: State): BackupPauseForRestore[] =>
  loadObject(state, backupPausesType, MESH_BACKUP_OBJECT_NAME) ?? [];

export const isRestoreFromRepo = (
  { addresses: [first = ''] }: BackupPauseForRestore,
  from: string,
): boolean => normalizeRepository(first) === normalizeRepository(from);

/** Returns why nothing may be written at an address, or null. */
export function whyBackupsPaused(state: State, to: string): string | null {
  const hold = backupPausesOf(state).find(({ addresses }) =>
    addresses.some((one) => normalizeRepository(one) === normalizeRepository(to)),
  );
  if (!hold) return null;
  const command = shoalCommand('restore', '--from', hold.addresses[0] ?? to, '--force');
  return `backups are paused until the restore is complete: once the previous mesh is off, run \`${command}\` with the same flags as before`;
}
