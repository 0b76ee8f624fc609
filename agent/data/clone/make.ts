/** Makes a clone: first its data, so that no task starts on an empty volume, and then its services. */

import type { ClonedVolume, CloneOptions, CloneResult } from '../../../protocol/base/contract/clones.ts';
import type { Failure } from '../../../protocol/base/contract/errors.ts';
import type { DeployResult } from '../../../protocol/base/contract/results.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import { isoText } from '../../../protocol/base/time.ts';
import { pairSpecsWithResults } from '../../../protocol/base/wait/standing.ts';
import { unfinishedUpgradeFailure } from '../../../protocol/control/commands/during-upgrade.ts';
import { volumeHostnames } from '../../../protocol/model/volumes/hostnames.ts';
import { type ClonePlan, planClone, refuseTakenCloneName } from '../../../protocol/views/clone/plan.ts';
import type { CloneCopy } from '../../../protocol/views/clone/sources.ts';
import { ApiError, OutcomeUnknown } from '../../base/api-error.ts';
import { answeredOnly, hostsNotLeft } from '../../between/calls/ask-hosts.ts';
import { calledHostOf } from '../../between/calls/reach.ts';
import { appendToError, type OnProgress } from '../../between/operations/operation.ts';
import { findImagePlatforms } from '../../features/gather/platforms.ts';
import { orFail } from '../../features/inputs/or-fail.ts';
import { type ApiAnswer, submitCommand } from '../../loop/core.ts';
import { fillVolume } from '../restore/fill.ts';
import {
  type FoundBackup,
  findVolumeBackup,
  isSupersededBackup,
  type ManifestVolume,
} from '../restore/find.ts';
import { askVolumes } from '../volumes/call-volumes.ts';
import { gatherVolumeFindings } from '../volumes/find.ts';
import { removeUnusedVolumes } from './remove.ts';
import { askCloneStep, type CloneStepContext, cannotCloneFileText } from './steps.ts';

export interface CloneRun {
  member: CloneStepContext;
  /** name of the client, for events */
  caller: string | null;
  report: OnProgress;
  signal: AbortSignal;
}

const LOOK_MS = 10_000;

const errorOf = ({ code, message }: Failure): ApiError => new ApiError(code, message);

export function planCloneOrThrow(
  member: CloneStepContext,
  stack: string,
  as: string,
  choice: CloneOptions,
): ClonePlan {
  return orFail(
    member.loop.read((state) => unfinishedUpgradeFailure(state) ?? planClone(state, stack, as, choice)),
  );
}

/**
 * Finds volumes of these names that no record lists, such as those of Compose. A deploy would take them over.
 */
export async function findUnrecordedVolumes(
  member: CloneStepContext,
  names: string[],
): Promise<{ name: string; host: HostId }[]> {
  const asked = await askVolumes(member, hostsNotLeft(member), LOOK_MS, names);
  return answeredOnly(asked).flatMap(({ host, answer }) => answer.map(({ name }) => ({ name, host })));
}

const cloned = (
  { member }: CloneRun,
  { volume, as, from, host }: CloneCopy,
  takenAt: number,
): ClonedVolume => ({
  of: volume,
  name: as,
  from,
  host: calledHostOf(member, host).name,
  takenAt: isoText(takenAt),
});

/**
 * Restores all volumes that one backup holds from that backup, even if a newer one finishes meanwhile. A
 * volume that was rolled back since is the exception (rule G12).
 */
async function fillFromBackups(
  work: CloneRun,
  copies: readonly CloneCopy[],
  made: ClonedVolume[],
): Promise<void> {
  const { member, report, signal } = work;
  const found: FoundBackup[] = [];
  for (const copy of copies) {
    const { volume, as, host, isShared } = copy;
    const isOwn = ({ name }: { name: string }): boolean => name === volume;
    report({ step: `restoring ${volume} from its last backup on ${calledHostOf(member, host).name}` });
    const isGood = (one: ManifestVolume): boolean => isOwn(one) && !isSupersededBackup(member, one);
    let backup = found.find(({ manifest }) => manifest.volumes.some(isGood));
    if (!backup) {
      const { unread, ...newest } = await findVolumeBackup(member, volume, {}, signal);
      for (const why of unread) report({ note: `another backup of ${volume} could not be read: ${why}` });
      backup = newest;
      // If this volume has skipped a newer backup, do not reuse its choice: the newer backup may be right for
      // the next volume.
      if (newest.notes.length === 0) found.push(backup);
    }
    const saved = backup.manifest.volumes.find(isOwn)!;
    if (saved.isFile) throw new ApiError('BAD_REQUEST', cannotCloneFileText(volume));
    await fillVolume(
      member,
      { repository: backup.repository, saved, volume: as, host, isShared },
      report,
      signal,
    );
    made.push(cloned(work, copy, saved.takenAt));
  }
}

/** Copies the volumes of one host, all at the same moment. */
async function copyOnHost(
  work: CloneRun,
  from: 'live' | 'standby',
  copies: readonly CloneCopy[],
  made: ClonedVolume[],
) {
  const { member, report, signal } = work;
  const { host } = copies[0]!;
  const names = copies.map(({ volume }) => volume).join(', ');
  report({
    step: `copying ${from === 'live' ? '' : 'the standby of '}${names} on ${calledHostOf(member, host).name}`,
  });
  const volumes = copies.map(({ volume, as }) => ({ volume, as }));
  const { takenAt } = await askCloneStep(member, host, { step: 'copy', from, volumes }, report, signal);
  made.push(...copies.map((copy, at) => cloned(work, copy, takenAt[at]!)));
  for (const { volume: original, as: volume, isShared } of copies) {
    const hostnames = member.loop.read((state) => volumeHostnames(state, original));
    await submitCommand(member, { command: 'nameTasks', volume, hostnames });
    await submitCommand(member, {
      command: 'useVolume',
      volume,
      host,
      isThere: true,
      isShared,
      isImplied: true,
    });
  }
}

async function deploy({ member, caller, signal }: CloneRun, stack: string, plan: ClonePlan) {
  const { specs: services, succeededAt } = plan;
  // `exact` keeps the digests of the original's images.
  const wanted = { command: 'deploy', stack, services, succeededAt, exact: true } as const;
  const [volumes, platforms] = await Promise.all([
    gatherVolumeFindings(member, wanted),
    findImagePlatforms(member, wanted, {}),
  ]);
  signal.throwIfAborted();
  const taken = member.loop.read((state) => refuseTakenCloneName(state, stack, services));
  if (taken) throw errorOf(taken);
  return submitCommand<DeployResult[]>(member, { ...wanted, volumes, platforms, caller });
}

/** A failure removes the volumes that were made so far. */
export async function makeClone(
  work: CloneRun,
  of: string,
  stack: string,
  plan: ClonePlan,
): Promise<ApiAnswer<CloneResult>> {
  const { member, report } = work;
  const [stray] = await findUnrecordedVolumes(member, plan.volumes);
  if (stray) {
    const { name } = calledHostOf(member, stray.host);
    throw new ApiError(
      'NAME_TAKEN',
      `the clone needs new volumes, but Docker on ${name} already has a volume ${stray.name}: give the clone another name, or remove that volume`,
    );
  }
  const volumes: ClonedVolume[] = [];
  try {
    const { live = [], standby = [], backup = [] } = Object.groupBy(plan.copies, ({ from }) => from);
    for (const [from, copies] of [['live', live] as const, ['standby', standby] as const])
      for (const together of Map.groupBy(copies, ({ host }) => host).values())
        await copyOnHost(work, from, together, volumes);
    await fillFromBackups(work, backup, volumes);
    const answer = await deploy(work, stack, plan);
    const isApart = new Set(live.map(({ host }) => host)).size > 1;
    const notes = [
      ...plan.notes,
      ...(isApart ? ['the volumes on different hosts were copied at different times'] : []),
    ];
    return {
      ...answer,
      data: { stack, of, volumes, notes, services: pairSpecsWithResults(plan.specs, answer.data) },
    };
  } catch (error) {
    const made = volumes.map(({ name }) => name);
    for (const note of await removeUnusedVolumes(member, made)) report({ note });
    if (!(error instanceof OutcomeUnknown))
      throw work.signal.aborted ? appendToError(error, `${stack} was not created`) : error;
    const open = plan.copies.flatMap(({ as }) => (made.includes(as) ? [] : as));
    const advice = `if \`shoal volume ls\` shows ${open.join(' or ')}, remove it before you try again`;
    throw appendToError(error, `${stack} was not created: ${advice}`);
  }
}
