/**
 * Takes an existing stack back to a backup. It stays stopped until all its data and its release are those of
 * the backup (rule D36).
 */

import { isServiceStopping, stopAllowanceMs } from '../../../protocol/auction/start-order/stopping.ts';
import type { RepoRestoreItem } from '../../../protocol/base/contract/recover.ts';
import type { DeployedService } from '../../../protocol/base/contract/results.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { CONFIRM_ALL } from '../../../protocol/base/failures/consent.ts';
import { isBindPath } from '../../../protocol/base/formats/folder.ts';
import { STOPPED_LABEL } from '../../../protocol/base/formats/labels.ts';
import { STOP_MODES } from '../../../protocol/base/formats/stop.ts';
import type { State } from '../../../protocol/base/state.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import { unfinishedUpgradeFailure } from '../../../protocol/control/commands/during-upgrade.ts';
import { newestFileVersion } from '../../../protocol/model/objects/files/versions.ts';
import { begunRestoreType } from '../../../protocol/model/objects/types/begun-restore.ts';
import { stackServices } from '../../../protocol/model/services/find.ts';
import { isGlobal, isStopped, type Service } from '../../../protocol/model/services/read.ts';
import { withSpecLabels } from '../../../protocol/model/services/write.ts';
import { isJobOrHasEnded } from '../../../protocol/views/queries/runs-once.ts';
import { ApiError, OutcomeUnknown } from '../../base/api-error.ts';
import { until } from '../../base/waiting.ts';
import { appendToError } from '../../between/operations/operation.ts';
import { orFail } from '../../features/inputs/or-fail.ts';
import { submitCommand } from '../../loop/core.ts';
import { restoreScopeOf } from '../mesh-backup/private-routes.ts';
import { writesInto } from '../mesh-backup/volumes.ts';
import { noteOffersRename, noteOffersRevert } from '../tar/former.ts';
import { mapSavedSpecs, type SavedStack } from './definition.ts';
import { refuseFailingRelease } from './failing.ts';
import { withPresentProtection } from './protection.ts';
import { restoreRelease } from './release.ts';
import { toIsoSecond } from './seconds.ts';
import {
  planRestoreSteps,
  type RestoreRun,
  restoreImages,
  restoreVolumes,
  type StackBackup,
  type VolumeBackup,
} from './steps.ts';

const LOOK_MS = 100;

const namesOf = (all: readonly { name: string }[]): string[] => all.map(({ name }) => name);

function jobsOf(state: State, stack: string): Service[] {
  const members = stackServices(state, stack);
  return members.filter((one) => isJobOrHasEnded(state, one, members));
}

/** A global job keeps its present specification, since no host can finish it for another. */
function specToRestore(state: State, { stack, stored }: SavedStack, saved: ServiceSpec): ServiceSpec {
  const job = jobsOf(state, stack).find(({ name, spec }) => name === saved.Name && isGlobal(spec));
  if (job) return withSpecLabels(job.spec, { [STOPPED_LABEL]: saved.Labels?.[STOPPED_LABEL] });
  const present = stackServices(state, stack).map(({ spec }) => spec);
  const after = stored.services.map(({ spec }) => spec);
  return withPresentProtection(saved, present, after);
}

/**
 * Throws if another stack writes one of the volumes. The confirmation names only this stack, so no other may
 * lose its writes unnoticed.
 */
function refuseShared({ member }: RestoreRun, { stack, saved }: SavedStack): void {
  const others = member.loop.read(({ services }) =>
    [...services.values()].filter((one) => one.stack !== stack && !isStopped(one)),
  );
  for (const volume of saved) {
    const writer = others.find(({ spec }) => writesInto(spec, volume));
    if (writer)
      throw new ApiError(
        'BAD_REQUEST',
        `${writer.name} writes ${volume} too, and would lose its writes: to accept that, run \`${shoalCommand('stop', writer.name)}\` first`,
      );
  }
}

async function stop({ member, routes, report, cancelled }: RestoreRun, stack: string): Promise<void> {
  const { read } = member.loop;
  report({ step: `stopping ${stack}` });
  await routes.call('POST /stop', { body: { names: [`stack:${stack}`] } });
  await submitCommand(member, {
    command: 'putObject',
    type: begunRestoreType.type,
    name: stack,
    value: true,
  });
  const forMs = read((state) => stopAllowanceMs(state, stackServices(state, stack)));
  const hasEnded = () =>
    read((state) => !stackServices(state, stack).some((one) => isServiceStopping(state, one)));
  const isInTime = await until(hasEnded, { everyMs: LOOK_MS, forMs, signal: cancelled });
  cancelled.throwIfAborted();
  if (!isInTime) throw new ApiError('TIMED_OUT', `the containers of ${stack} have not stopped in time`);
}

const start = async ({ routes }: RestoreRun, names: string[]): Promise<DeployedService[]> =>
  names.length === 0 ? [] : (await routes.call('POST /start', { body: { names } })).data;

/** Replaces the release of the stopped stack, and starts what ran at the time of the backup. */
async function startRelease(work: RestoreRun, definition: SavedStack, added: string[], backupAt: number) {
  const { member } = work;
  const { stack, stored } = definition;
  const { read } = member.loop;
  if (!read((state) => stackServices(state, stack).every(isStopped)))
    throw new ApiError('CANCELLED', `${stack} was deployed or started in the meantime`);
  const jobsNow = () => namesOf(read((state) => jobsOf(state, stack)).filter(({ spec }) => !isGlobal(spec)));
  const before = jobsNow();
  await submitCommand(member, { command: 'settleRestore', stack, jobs: [] });
  const release = await restoreRelease(
    work,
    mapSavedSpecs(definition, (spec) => withSpecLabels(spec, { [STOPPED_LABEL]: STOP_MODES.restored })),
    false,
    added,
  );
  if (added.length > 0)
    await submitCommand(member, { command: 'removeServices', services: added, confirm: CONFIRM_ALL });
  const jobs = [...new Set([...before, ...jobsNow()])].filter((name) => !added.includes(name));
  await submitCommand(member, { command: 'settleRestore', stack, jobs, endedAt: Math.floor(backupAt) });
  const running = stored.services.filter(({ spec }) => !spec.Labels?.[STOPPED_LABEL]);
  const notes = jobs.map(
    (job) =>
      `the job ${job} was not run again: if the restored data needs it, run \`${shoalCommand('update', '--force', job)}\``,
  );
  return { notes: [...release.notes, ...notes], services: await start(work, namesOf(running)) };
}

/**
 * Lists the commands that have set content which this restore replaces. No deploy brings that content back.
 */
function commandsToRepeat({ table }: State, items: readonly RepoRestoreItem[]): string[] {
  return items.flatMap(({ type, name, result }) => {
    if (result !== 'restored' || (type !== 'config' && type !== 'secret')) return [];
    return newestFileVersion(table, type, name)?.stack === null
      ? `\`${shoalCommand(type, 'set', name)}\``
      : [];
  });
}

/** `prunes`: the restore has created services that the newer version lacks. */
function undoNote(
  stack: string,
  filled: string[],
  reported: string[],
  commands: string[],
  prunes: boolean,
): string {
  const isKept = (folder: string): boolean => reported.some((note) => noteOffersRename(note, folder));
  const folders = filled.filter(isBindPath).filter(isKept).join(', ');
  const revert = 'run one of the `shoal volume revert` commands above';
  const back = folders
    ? `move the restored ${folders} away and rename the previous files back, ${revert}, which takes back all named volumes but no bind mounts`
    : `${revert}, which takes all those volumes back`;
  const set =
    commands.length > 0
      ? `, replace the backup's values with the newer ones using ${commands.join(' and ')}`
      : '';
  return `to undo this restore, run \`${shoalCommand('stop', `stack:${stack}`)}\`, ${back}${set}, and deploy the newer version again${prunes ? ' with --prune' : ''}`;
}

export async function revertStackToBackup(work: RestoreRun, backup: StackBackup, supplies: VolumeBackup[]) {
  const { member, dryRun } = work;
  const { stack, stored } = backup.definition;
  orFail(member.loop.read(unfinishedUpgradeFailure));
  const members = member.loop.read((state) => stackServices(state, stack));
  const definition = mapSavedSpecs(backup.definition, (spec) =>
    member.loop.read((state) => specToRestore(state, backup.definition, spec)),
  );
  const added = namesOf(members).filter((name) => !namesOf(stored.services).includes(name));
  const removals = added.map(
    (name): RepoRestoreItem => ({ type: 'service', name, result: 'removed', detail: 'not in this backup' }),
  );
  const specs = definition.stored.services.map(({ spec }) => spec);
  refuseShared(work, definition);
  const steps = await planRestoreSteps(work, specs, supplies, restoreScopeOf(definition.stored, added));
  const release = await restoreRelease(work, definition, true, added);
  member.loop.read((state) => refuseFailingRelease(state, backup, release.items));
  const items = [...(await restoreImages(work, backup)), ...release.items, ...removals];
  if (dryRun) return { steps, items, notes: release.notes, services: [] };
  const commands = member.loop.read((state) => commandsToRepeat(state, release.items));
  const filled: string[] = [];
  try {
    await stop(work, stack);
    const reported = await restoreVolumes(work, steps, filled);
    const { notes, services } = await startRelease(work, definition, added, backup.manifest.at);
    const prunes = namesOf(stored.services).some((name) => !namesOf(members).includes(name));
    if (reported.some(noteOffersRevert)) notes.push(undoNote(stack, filled, reported, commands, prunes));
    return { steps, items, notes, services };
  } catch (error) {
    if (
      filled.length > 0 ||
      steps.length === 0 ||
      members.every(isStopped) ||
      error instanceof OutcomeUnknown
    ) {
      const advice = `to continue, repeat the command with --at ${toIsoSecond(backup.manifest.at)}`;
      throw appendToError(error, `${stack} may be partly restored, so it was not started: ${advice}`);
    }
    await start(work, namesOf(members.filter((one) => !isStopped(one))));
    throw appendToError(error, `${stack} is unchanged`);
  }
}
