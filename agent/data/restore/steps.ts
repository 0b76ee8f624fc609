/** Plans and restores the volumes and images of one stack or of several. */

import type { RestoreScope } from '../../../protocol/base/contract/backup.ts';
import type { ResticRepo } from '../../../protocol/base/contract/backups.ts';
import type { RepoRestoreItem } from '../../../protocol/base/contract/recover.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { failure } from '../../../protocol/base/failures/errors.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import { formatBytes } from '../../../protocol/base/text/bytes.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import type {
  BackedUpVolume,
  RestoreDecision,
  RestoredHostLabels,
} from '../../../protocol/control/commands/volumes/refill.ts';
import { backupSettingsOf } from '../../../protocol/model/services/backups.ts';
import { hasBuiltImage } from '../../../protocol/model/services/options/built.ts';
import { repairOrRemoveAdvice } from '../../../protocol/model/volumes/handover.ts';
import { volumeExists, volumeHome } from '../../../protocol/model/volumes/home.ts';
import { lostHostName } from '../../../protocol/model/volumes/lost.ts';
import { bindOptionsOf, isVolumeOfSource } from '../../../protocol/model/volumes/of-slot.ts';
import { lastRewindAt } from '../../../protocol/model/volumes/rewinds.ts';
import { volumesForBackup } from '../../../protocol/views/queries/backup.ts';
import { ApiError } from '../../base/api-error.ts';
import { calledHostOf } from '../../between/calls/reach.ts';
import type { OnProgress } from '../../between/operations/operation.ts';
import type { LocalApi } from '../../between/operations/own-routes.ts';
import { type ApiAnswer, submitCommand } from '../../loop/core.ts';
import type { ParsedStateBackup } from '../mesh-backup/request.ts';
import {
  checkRestoreHost,
  findHostsWithData,
  formerCopyNote,
  keptDataNote,
  planVolumeFills,
  type RestoreSource,
  warnOfRestore,
} from './data.ts';
import type { SavedStack } from './definition.ts';
import { fillVolume, loadImageFromBackup, type VolumeFill } from './fill.ts';
import type { FoundBackup, ManifestVolume } from './find.ts';
import { type ExistingFiles, existingFilesError } from './found-files.ts';
import { toIsoSecond } from './seconds.ts';
import type { RestoreContext } from './write.ts';

export interface RestoreRun {
  member: RestoreContext;
  routes: LocalApi;
  dryRun: boolean;
  /** volumes with data are replaced */
  overwrite?: boolean;
  /** files that the mesh has no record of are kept */
  keepData?: boolean;
  /** the repository that a person has named */
  from?: ResticRepo | undefined;
  /** the time that a person has named */
  atMs?: number | undefined;
  report: OnProgress;
  cancelled: AbortSignal;
}

export type StackBackup = FoundBackup & { definition: SavedStack };

/** A volume, and the backup that has its files. */
export type VolumeBackup = BackedUpVolume & RestoreSource & { saved: ManifestVolume };

/** One volume of the backup, and what becomes of it. */
export type VolumeRestoreStep = Extract<RestoreDecision, { host: HostId }> &
  VolumeBackup &
  Pick<VolumeFill, 'made'>;

export function incompleteRestoreFailure({ data: { items } }: ApiAnswer<{ items: RepoRestoreItem[] }>) {
  const missing = items.filter(({ result }) => result === 'missing').length;
  return missing === 0 ? null : failure('NOT_RUNNING', `${missing} of ${items.length} not restored yet`);
}

/** `known`: the volumes with the new names of their hosts */
export const volumeBackupsOf = (
  { repository, isOfMesh, manifest }: FoundBackup,
  known: ParsedStateBackup['volumes'],
): VolumeBackup[] =>
  manifest.volumes.map((saved) => {
    const { hostName = saved.host, isShared } = known?.find(({ name }) => name === saved.name) ?? {};
    return { name: saved.name, anonymous: saved.anonymous, hostName, isShared, repository, isOfMesh, saved };
  });

/**
 * Throws before anything is changed if a volume has no host, or has files that a person must decide about
 * (rule G7).
 */
export async function planRestoreSteps(
  work: RestoreRun,
  specs: ServiceSpec[],
  supplies: readonly VolumeBackup[],
  scope: RestoreScope,
  labels?: readonly RestoredHostLabels[],
): Promise<VolumeRestoreStep[]> {
  const { member, overwrite, keepData, report } = work;
  const plan = await planVolumeFills(member, specs, supplies, labels, scope);
  const undecided: ExistingFiles[] = [];
  const steps = plan.flatMap((refill, at): VolumeRestoreStep | [] => {
    const supply = supplies[at]!;
    const isUnknown = refill.action === 'keep' && refill.isUnknown && !overwrite && !keepData;
    if (refill.action === 'choose' || isUnknown) {
      undecided.push({ ...supply, hosts: refill.action === 'choose' ? refill.hosts : [refill.host] });
      return [];
    }
    if (refill.action === 'refuse') throw new ApiError('BAD_REQUEST', refill.why);
    if (refill.action === 'keep' && !overwrite) return { ...supply, ...refill };
    if (refill.action === 'keep' && !refill.isSeen)
      throw new ApiError(
        'NOT_RUNNING',
        `${keptDataNote(member, supply.name, refill)}: ${member.loop.read((state) => repairOrRemoveAdvice(state, [refill.host]))}`,
      );
    checkRestoreHost(member, supply, supply.name, refill.host);
    return { ...supply, ...refill, action: 'fill', made: bindOptionsOf(specs, supply.name) };
  });
  if (undecided.length > 0) throw await existingFilesError(member, undecided, work);
  const fills = steps.flatMap((step, at) =>
    step.action === 'fill' ? { ...step, isReplacing: plan[at]?.action === 'keep' } : [],
  );
  warnOfRestore(member, fills, report);
  return steps;
}

export const restoreGoesBack = ({ overwrite, atMs }: RestoreRun): boolean => overwrite || atMs !== undefined;

/**
 * Adds each volume to `filled` once it is whole. Returns the notes on the previous files, which it has
 * reported already.
 */
export async function restoreVolumes(
  work: RestoreRun,
  steps: readonly VolumeRestoreStep[],
  filled: string[] = [],
): Promise<string[]> {
  const { member, overwrite, report, cancelled } = work;
  const hosts = new Map<string, HostId>();
  const notes: string[] = [];
  const batch = Math.floor(Date.now());
  const rejectsNothing = !restoreGoesBack(work);
  // If the restore breaks off, a deploy waits for these volumes, and the next try knows that no deploy has
  // created them.
  for (const { action, name: volume, hostName, isShared } of steps)
    if (
      action === 'fill' &&
      member.loop.read((state) => !volumeExists(state, volume) && lostHostName(state, volume) === null)
    )
      await submitCommand(member, { command: 'loseVolume', volume, hostName, isShared });
  // A bind mount that lies in another one comes after it, and replaces the files that came with it.
  for (const step of steps.toSorted((a, b) => (a.name < b.name ? -1 : 1))) {
    const { name: volume, host, isShared } = step;
    if (step.action === 'fill') {
      report({ step: `restoring ${volume} on ${calledHostOf(member, host).name}` });
      const isInner = filled.some((outer) => volume.startsWith(`${outer}/`) && hosts.get(outer) === host);
      const fill = { ...step, volume, isInner, batch, rejectsNothing, mayReplace: overwrite || isInner };
      for (const note of await fillVolume(member, fill, report, cancelled)) {
        report({ note });
        notes.push(note);
      }
      hosts.set(volume, host);
      filled.push(volume);
    } else if (member.loop.read((state) => volumeHome(state, volume) !== host))
      await submitCommand(member, {
        command: 'useVolume',
        volume,
        host,
        isThere: true,
        isShared,
        isImplied: true,
      });
    const { anonymous } = step.saved;
    if (anonymous && step.action === 'keep')
      await submitCommand(member, { command: 'assignVolume', volume, anonymous });
  }
  return notes;
}

/**
 * Hosts fetch a built image from each other. They would ask a registry for any other, so each host loads that
 * itself.
 */
export async function restoreImages(work: RestoreRun, backup: StackBackup): Promise<RepoRestoreItem[]> {
  const { member, dryRun, report, cancelled } = work;
  const { repository, manifest, definition } = backup;
  if (dryRun || manifest.images.length === 0)
    return manifest.images.map(({ image }) => ({ ...imageItem(image), detail: 'only where it is missing' }));
  const able = (await findHostsWithData(member, [backup])).readers(backup);
  const built = definition.stored.services.flatMap(({ spec }) =>
    hasBuiltImage(spec) ? spec.TaskTemplate.ContainerSpec.Image : [],
  );
  const items: RepoRestoreItem[] = [];
  for (const saved of manifest.images) {
    report({ step: `restoring the image ${saved.image} where it is missing` });
    const hosts = built.includes(saved.image) ? [member.identity.host] : able;
    const loads = hosts.map((host) =>
      loadImageFromBackup(member, { repository, saved, host }, report, cancelled),
    );
    await Promise.allSettled(loads);
    const answers = await Promise.all(loads);
    const keepers = hosts
      .filter((_, at) => answers[at]?.isKept)
      .map((host) => calledHostOf(member, host).name);
    items.push(imageItem(saved.image, keepers, keepers.length > 0 && keepers.length === hosts.length));
  }
  return items;
}

/** `keepers`: the hosts that had an image of this name, which may differ from the saved one */
function imageItem(name: string, keepers: readonly string[] = [], isKept = false): RepoRestoreItem {
  const detail = keepers.length > 0 ? `the current image is kept on ${keepers.join(', ')}` : null;
  return { type: 'image', name, result: isKept ? 'kept' : 'restored', detail };
}

/**
 * `isForeign`: the backup is of another mesh, so a volume that a deploy has created here is no later state of
 * it.
 */
export function restoredVolumeItem(
  member: RestoreContext,
  step: VolumeRestoreStep,
  isForeign: boolean,
): RepoRestoreItem {
  const { action, name, host, saved } = step;
  const on = calledHostOf(member, host).name;
  const item = { type: 'volume', name };
  if (action === 'fill')
    return { ...item, result: 'restored', detail: `${formatBytes(saved.bytes)} on ${on}` };
  if (step.action === 'keep' && !step.isSeen)
    return {
      ...item,
      result: 'missing',
      detail: `${on} has it, but does not answer: try again once that host is back or has failed`,
    };
  if (!isForeign || !member.loop.read(volumesForBackup).some((one) => one.name === name && one.beganEmpty))
    return { ...item, result: 'kept', detail: `the current files on ${on}` };
  const detail = `a deploy has created it empty: restore its stack with --overwrite, or keep its files with \`${shoalCommand('volume', 'use', name, on)}\``;
  return { ...item, result: 'missing', detail };
}

/**
 * The value of `--at` for the newest backup from before this restore. `latest` skips those that the restore
 * supersedes (rule G12).
 */
function timeBefore(work: RestoreRun, volume: string): string {
  if (!restoreGoesBack(work)) return 'latest';
  const restoredAt = work.dryRun ? 0 : work.member.loop.read((state) => lastRewindAt(state, volume));
  // The backup of the restored data may begin within the same second.
  return toIsoSecond((restoredAt || Date.now()) - 1_000);
}

/** Names the data that may be newer than what a stack's backup brings. */
export function newerDataNotes(
  work: RestoreRun,
  { stored }: SavedStack,
  steps: readonly VolumeRestoreStep[],
): string[] {
  const notes = steps.flatMap((step) =>
    step.action === 'fill' && step.former ? formerCopyNote(work.member, step.saved.name, step.former) : [],
  );
  const withOwn = stored.services.flatMap(({ spec }) =>
    backupSettingsOf(spec).flatMap(({ volume }) => volume ?? []),
  );
  for (const { action, saved } of steps)
    if (action === 'fill' && withOwn.some((source) => isVolumeOfSource(source, saved.name)))
      notes.push(
        `${saved.name} also has backups of its own, which may be newer: \`${shoalCommand('volume', 'restore', saved.name, '--at', timeBefore(work, saved.name), '--overwrite')}\` restores the newest`,
      );
  return notes;
}
