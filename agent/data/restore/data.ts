/**
 * The steps that the restores of stacks and of volumes share: the choice of a backup, and a look at the data
 * that hosts have.
 */

import { z } from 'zod';
import type { RestoreScope } from '../../../protocol/base/contract/backup.ts';
import type { ResticRepo } from '../../../protocol/base/contract/backups.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { cleanPath, isBindPath } from '../../../protocol/base/formats/folder.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import {
  type BackedUpVolume,
  planVolumeRestore,
  type RestoreDecision,
  type RestoredHostLabels,
} from '../../../protocol/control/commands/volumes/refill.ts';
import { mayHostOpenBackupRepo } from '../../../protocol/model/objects/mesh-backup.ts';
import { hostRequirementsOf } from '../../../protocol/model/services/options/index.ts';
import { isHostGone, newerDataWarnings } from '../../../protocol/model/volumes/advice.ts';
import { handoverWarnings, refuseStalledRestoreHost } from '../../../protocol/model/volumes/handover.ts';
import { isWorker } from '../../../protocol/rows/records/member.ts';
import { jobsAfterDataLoss } from '../../../protocol/views/queries/lost-jobs.ts';
import { ApiError } from '../../base/api-error.ts';
import { answeredOnly, hostsNotLeft } from '../../between/calls/ask-hosts.ts';
import { calledHostOf } from '../../between/calls/reach.ts';
import type { OnProgress } from '../../between/operations/operation.ts';
import { findUnmetRequirements } from '../../features/gather/lacks.ts';
import { orFail } from '../../features/inputs/or-fail.ts';
import { resticRepoShape } from '../backups/request.ts';
import { askVolumes } from '../volumes/call-volumes.ts';
import type { RestoreContext } from './write.ts';

const LOOK_MS = 10_000;

export const backupChoiceShape = z.strictObject({
  from: resticRepoShape.optional(),
  atMs: z.number().optional(),
});

/** `isOfMesh`: the repository holds a whole mesh, so no worker may get its password. */
export interface RestoreSource {
  repository: ResticRepo;
  isOfMesh?: boolean;
}

const folderOf = ({ repository: { to } }: RestoreSource): string[] => (isBindPath(to) ? [cleanPath(to)] : []);

/** Asks all hosts for their data in these volumes, and for the repositories that are folders. */
export async function findHostsWithData(
  member: RestoreContext,
  sources: readonly RestoreSource[],
  volumes: string[] = [],
) {
  const names = [...new Set([...volumes, ...sources.flatMap(folderOf)])];
  const answers = answeredOnly(await askVolumes(member, hostsNotLeft(member), LOOK_MS, names));
  const holders = (name: string): HostId[] =>
    answers.flatMap(({ host, answer }) =>
      answer.some((one) => one.name === name && !one.isEmpty) ? host : [],
    );
  const heard = answers.map(({ host }) => host);
  function readers(source: RestoreSource): HostId[] {
    const [folder] = folderOf(source);
    const isTrusted = (host: HostId): boolean =>
      member.loop.read((state) =>
        source.isOfMesh
          ? !isWorker(state.table, host)
          : mayHostOpenBackupRepo(state, source.repository, host),
      );
    return (folder === undefined ? heard : holders(folder)).filter(isTrusted);
  }
  return { heard, holders, readers };
}

/** Returns one decision for each volume. Throws if a deploy would refuse `specs`. */
export async function planVolumeFills(
  member: RestoreContext,
  specs: ServiceSpec[],
  volumes: readonly (BackedUpVolume & RestoreSource)[],
  labels?: readonly RestoredHostLabels[],
  scope?: RestoreScope,
): Promise<RestoreDecision[]> {
  const names = volumes.map(({ name }) => name);
  const { heard, holders, readers } = await findHostsWithData(member, volumes, names);
  const filled = Object.fromEntries(names.map((name) => [name, holders(name)]));
  const able = Object.fromEntries(volumes.map((volume) => [volume.name, readers(volume)]));
  const lacks = await findUnmetRequirements(member, [...new Set(specs.flatMap(hostRequirementsOf))]);
  return orFail(
    member.loop.read((state) =>
      planVolumeRestore(state, specs, volumes, { filled, heard, able, lacks }, labels, scope),
    ),
  );
}

/**
 * Throws before a worker would get the password of a whole mesh, or a stalled host would stop tasks that it
 * cannot start again.
 */
export function checkRestoreHost(
  member: RestoreContext,
  { isOfMesh }: RestoreSource,
  volume: string,
  host: HostId,
): void {
  orFail(member.loop.read((state) => refuseStalledRestoreHost(state, volume, host)));
  if (!isOfMesh || !member.loop.read(({ table }) => isWorker(table, host))) return;
  throw new ApiError(
    'NOT_ALLOWED',
    `${calledHostOf(member, host).name} is a worker, and may not open the repository of a whole mesh: use an operator host for ${volume}`,
  );
}

export function keptDataNote(
  member: RestoreContext,
  volume: string,
  { host, isSeen }: RestoreDecision & { action: 'keep' },
): string {
  const { name } = calledHostOf(member, host);
  return isSeen ? `${volume} has data on ${name}` : `${volume} is on ${name}, which does not answer`;
}

export function formerCopyNote(member: RestoreContext, volume: string, former: HostId): string {
  const { name } = calledHostOf(member, former);
  if (member.loop.read((state) => isHostGone(state, former)))
    return `the copy of ${volume} on ${name}, which is no longer in the mesh, may be newer than the backup`;
  return `the copy of ${volume} on ${name} may be newer than the backup. It is kept: if ${name} comes back, \`${shoalCommand('volume', 'use', volume, name)}\` switches to that copy`;
}

/**
 * Says what a person should know before these volumes get the data of a backup, also if no question is asked.
 */
export function warnOfRestore(
  { loop }: RestoreContext,
  fills: readonly { name: string; host: HostId; saved: { takenAt: number }; isReplacing: boolean }[],
  report: OnProgress,
): void {
  const notes = loop.read((state) =>
    fills.flatMap(({ name, host, saved, isReplacing }) => [
      ...handoverWarnings(state, [name], host),
      // An operator who replaces the data in use knows that there is newer data.
      ...(isReplacing ? [] : newerDataWarnings(state, name, saved.takenAt)),
    ]),
  );
  for (const note of new Set(notes)) report({ note });
}

/** Names the finished jobs whose work the data of `since` may lack. Call this before the restore. */
export const lostJobWorkNotes = ({ loop }: RestoreContext, volumes: string[], since: number): string[] =>
  loop.read((state) => jobsAfterDataLoss(state, { volumes, since })).named.map(({ text }) => text);
