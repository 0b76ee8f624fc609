/** Stores and removes the settings of the mesh's repository, and keeps its password from workers. */
import type { MeshBackupSettings, Repository } from '../../../protocol/base/contract/backups.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import { hostName } from '../../../protocol/membership/verdict/view.ts';
import { holdsOf, isHoldOf, mayOpen } from '../../../protocol/model/objects/mesh-backup.ts';
import { list } from '../../../protocol/model/objects/store.ts';
import type { ObjectType } from '../../../protocol/model/objects/type.ts';
import {
  backupHold,
  type Hold,
  meshBackup,
  meshBackupKey,
  OF_MESH,
} from '../../../protocol/model/objects/types/mesh-backup.ts';
import { ApiError } from '../../base/api-error.ts';
import { type Answer, type Core, commandAt } from '../../loop/core.ts';
import type { Loop } from '../../loop/loop.ts';

const store = <T>(member: Core, { type }: ObjectType<T>, value: T): Promise<Answer<unknown>> =>
  commandAt(member, { command: 'putObject', type, name: OF_MESH, value });

async function remove(member: Core, type: ObjectType): Promise<void> {
  if (member.loop.read((state) => list(state, type)).length === 0) return;
  await commandAt(member, { command: 'removeObject', type: type.type, name: OF_MESH });
}

export async function storeMeshBackup(
  member: Core,
  settings: MeshBackupSettings,
  { to, password, credentials, image }: Repository,
): Promise<Answer<unknown>> {
  await store(member, meshBackupKey, { to, password, credentials });
  return store(member, meshBackup, { ...settings, to, image });
}

export async function removeMeshBackup(member: Core): Promise<void> {
  await remove(member, meshBackup);
  await remove(member, meshBackupKey);
}

const otherHolds = ({ loop }: Core, from = ''): Hold[] =>
  loop.read(holdsOf).filter((one) => !isHoldOf(one, from));

/** Stops backups to the addresses of `hold`, until `resumeBackups` names the first of these addresses (rule U14). */
export const holdBackups = (member: Core, hold: Hold): Promise<unknown> =>
  store(member, backupHold, [...otherHolds(member, hold.addresses[0]), hold]);

export function resumeBackups(member: Core, from: string): Promise<unknown> {
  const others = otherHolds(member, from);
  return others.length > 0 ? store(member, backupHold, others) : remove(member, backupHold);
}

/** Records that one part of an incomplete restore now comes from the backup made at `at`. */
export async function noteMoment(member: Core, part: string, at: number): Promise<void> {
  const holds = member.loop.read(holdsOf);
  const isOld = ([name, held]: Hold['moments'][number]): boolean => name === part && held !== at;
  if (!holds.some(({ moments }) => moments.some(isOld))) return;
  const renew = (hold: Hold): Hold => ({
    ...hold,
    moments: hold.moments.map((one) => (isOld(one) ? [part, at] : one)),
  });
  await store(member, backupHold, holds.map(renew));
}

/** Throws unless the host may open the repository. Call this before a repository is sent to a host (rule U13). */
export function expectMayOpen(
  { loop }: { loop: Pick<Loop, 'read'> },
  repository: Repository,
  host: HostId,
): void {
  if (loop.read((state) => mayOpen(state, repository, host))) return;
  const name = loop.read((state) => hostName(state, host));
  throw new ApiError(
    'NOT_ALLOWED',
    `${name} is a worker, and may not open the mesh's repository: use an operator host`,
  );
}
