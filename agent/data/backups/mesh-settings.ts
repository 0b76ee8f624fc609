/** Stores and removes the settings of the mesh's repository, and keeps its password from workers. */
import type { MeshBackupSettings, ResticRepo } from '../../../protocol/base/contract/backups.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import { hostName } from '../../../protocol/membership/verdict/view.ts';
import {
  backupPausesOf,
  isRestoreFromRepo,
  mayHostOpenBackupRepo,
} from '../../../protocol/model/objects/mesh-backup.ts';
import { loadObjects } from '../../../protocol/model/objects/store.ts';
import type { ObjectType } from '../../../protocol/model/objects/type.ts';
import {
  type BackupPauseForRestore,
  backupPausesType,
  MESH_BACKUP_OBJECT_NAME,
  meshBackupKeyType,
  meshBackupType,
} from '../../../protocol/model/objects/types/mesh-backup.ts';
import { ApiError } from '../../base/api-error.ts';
import { type ApiAnswer, type Core, submitCommand } from '../../loop/core.ts';
import type { Loop } from '../../loop/loop.ts';

const store = <T>(member: Core, { type }: ObjectType<T>, value: T): Promise<ApiAnswer<unknown>> =>
  submitCommand(member, { command: 'putObject', type, name: MESH_BACKUP_OBJECT_NAME, value });

async function remove(member: Core, type: ObjectType): Promise<void> {
  if (member.loop.read((state) => loadObjects(state, type)).length === 0) return;
  await submitCommand(member, { command: 'removeObject', type: type.type, name: MESH_BACKUP_OBJECT_NAME });
}

export async function storeMeshBackupSettings(
  member: Core,
  settings: MeshBackupSettings,
  { to, password, credentials, image }: ResticRepo,
): Promise<ApiAnswer<unknown>> {
  await store(member, meshBackupKeyType, { to, password, credentials });
  return store(member, meshBackupType, { ...settings, to, image });
}

export async function removeMeshBackupSettings(member: Core): Promise<void> {
  await remove(member, meshBackupType);
  await remove(member, meshBackupKeyType);
}

const otherHolds = ({ loop }: Core, from = ''): BackupPauseForRestore[] =>
  loop.read(backupPausesOf).filter((one) => !isRestoreFromRepo(one, from));

/**
 * Stops backups to the addresses of `hold`, until `resumeBackups` names the first of these addresses
 * (rule U14).
 */
export const addBackupHold = (member: Core, hold: BackupPauseForRestore): Promise<unknown> =>
  store(member, backupPausesType, [...otherHolds(member, hold.addresses[0]), hold]);

export function resumeBackups(member: Core, from: string): Promise<unknown> {
  const others = otherHolds(member, from);
  return others.length > 0 ? store(member, backupPausesType, others) : remove(member, backupPausesType);
}

/** Records that one part of an incomplete restore now comes from the backup made at `at`. */
export async function recordRestorePoint(member: Core, part: string, at: number): Promise<void> {
  const holds = member.loop.read(backupPausesOf);
  const isOld = ([name, held]: BackupPauseForRestore['moments'][number]): boolean =>
    name === part && held !== at;
  if (!holds.some(({ moments }) => moments.some(isOld))) return;
  const renew = (hold: BackupPauseForRestore): BackupPauseForRestore => ({
    ...hold,
    moments: hold.moments.map((one) => (isOld(one) ? [part, at] : one)),
  });
  await store(member, backupPausesType, holds.map(renew));
}

/**
 * Throws unless the host may open the repository. Call this before a repository is sent to a host (rule U13).
 */
export function expectRepoAccess(
  { loop }: { loop: Pick<Loop, 'read'> },
  repository: ResticRepo,
  host: HostId,
): void {
  if (loop.read((state) => mayHostOpenBackupRepo(state, repository, host))) return;
  const name = loop.read((state) => hostName(state, host));
  throw new ApiError(
    'NOT_ALLOWED',
    `${name} is a worker, and may not open the mesh's repository: use an operator host`,
  );
}
