/** Takes an existing stack back to a backup. It stays stopped until all its data and its release are those of the backup (rule D36). */

import { isStopping, stopAllowanceMs } from '../../../protocol/auction/start-order/stopping.ts';
import type { StackItem } from '../../../protocol/base/contract/recover.ts';
import type { Wanted } from '../../../protocol/base/contract/results.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { isFolder } from '../../../protocol/base/formats/folder.ts';
import { STOPPED_LABEL } from '../../../protocol/base/formats/labels.ts';
import { STOP } from '../../../protocol/base/formats/stop.ts';
import type { State } from '../../../protocol/base/state.ts';
import { newestOf } from '../../../protocol/model/objects/files/versions.ts';
import { isAtStop, isGlobal, type Service } from '../../../protocol/model/services/read.ts';
import { withLabels } from '../../../protocol/model/services/write.ts';
import { runsOnce } from '../../../protocol/views/queries/runs-once.ts';
import { membersOf } from '../../../protocol/views/queries/stacks.ts';
import { ApiError, Unsure } from '../../base/api-error.ts';
import { until } from '../../base/waiting.ts';
import { withOutcome } from '../../between/operations/operation.ts';
import { commandAt } from '../../loop/core.ts';
import { declares, writes } from '../mesh-backup/volumes.ts';
import { offersRename, offersRevert } from '../tar/former.ts';
import { type Definition, withSpecs } from './definition.ts';
import { secondOf } from './find.ts';
import { withPresentProtection } from './protection.ts';
import { replaceRelease } from './release.ts';
import {
  planSteps,
  restoreImages,
  restoreVolumes,
  type StackBackup,
  type Supply,
  type Work,
} from './steps.ts';

const LOOK_MS = 100;

const namesOf = (all: readonly { name: string }[]): string[] => all.map(({ name }) => name);

function jobsOf(state: State, stack: string): Service[] {
  const members = membersOf(state, stack);
  return members.filter((one) => runsOnce(state, one, members));
}

/** A global job keeps its present specification, since no host can finish it for another. */
function specToRestore(state: State, { stack, stored }: Definition, saved: ServiceSpec): ServiceSpec {
  const job = jobsOf(state, stack).find(({ name, spec }) => name === saved.Name && isGlobal(spec));
  if (job) return withLabels(job.spec, { [STOPPED_LABEL]: saved.Labels?.[STOPPED_LABEL] });
  const present = membersOf(state, stack).map(({ spec }) => spec);
  const after = stored.services.map(({ spec }) => spec);
  return withPresentProtection(saved, present, after);
}

/** Throws if another stack writes one of the volumes. The confirmation names only this stack, so no other may lose its writes unnoticed. */
function refuseShared({ member }: Work, { stack, stored, saved }: Definition): void {
  const others = member.loop.read(({ services }) =>
    [...services.values()].filter((one) => one.stack !== stack && !isAtStop(one)),
  );
  for (const volume of saved) {
    const writer = others.find(({ spec }) => writes(spec, volume));
    if (writer && !stored.services.some(({ spec }) => declares(spec, volume)))
      throw new ApiError(
        'BAD_REQUEST',
        `${writer.name} writes ${volume} too, and would lose its writes: to accept that, run \`shoal stop ${writer.name}\` first`,
      );
  }
}

async function stop({ member, routes, report, cancelled }: Work, stack: string): Promise<void> {
  const { read } = member.loop;
  report({ step: `stopping ${stack}` });
  await routes.call('POST /stop', { body: { names: [`stack:${stack}`] } });
  const forMs = read((state) => stopAllowanceMs(state, membersOf(state, stack)));
  const hasEnded = () => read((state) => !membersOf(state, stack).some((one) => isStopping(state, one)));
  const isInTime = await until(hasEnded, { everyMs: LOOK_MS, forMs, signal: cancelled });
  cancelled.throwIfAborted();
  if (!isInTime) throw new ApiError('TIMED_OUT', `the containers of ${stack} have not stopped in time`);
}

const start = async ({ routes }: Work, names: string[]): Promise<Wanted[]> =>
  names.length === 0 ? [] : (await routes.call('POST /start', { body: { names } })).data;

/** Replaces the release of the stopped stack, and starts what ran at the time of the backup. */
async function startRelease(work: Work, definition: Definition, added: string[], backupAt: number) {
  const { member, routes } = work;
  const { stack, stored } = definition;
  const { read } = member.loop;
  if (!read((state) => membersOf(state, stack).every(isAtStop)))
    throw new ApiError('CANCELLED', `${stack} was deployed or started in the meantime`);
  const jobsNow = () => namesOf(read((state) => jobsOf(state, stack)).filter(({ spec }) => !isGlobal(spec)));
  const before = jobsNow();
  await commandAt(member, { command: 'settleRestore', stack, jobs: [] });
  await replaceRelease(
    routes,
    withSpecs(definition, (spec) => withLabels(spec, { [STOPPED_LABEL]: STOP.restored })),
    false,
  );
  if (added.length > 0) await commandAt(member, { command: 'removeServices', services: added });
  const jobs = [...new Set([...before, ...jobsNow()])].filter((name) => !added.includes(name));
  await commandAt(member, { command: 'settleRestore', stack, jobs, endedAt: Math.floor(backupAt) });
  const running = stored.services.filter(({ spec }) => !spec.Labels?.[STOPPED_LABEL]);
  const notes = jobs.map(
    (job) =>
      `the job ${job} was not run again: if the restored data needs it, run \`shoal update --force ${job}\``,
  );
  return { notes, services: await start(work, namesOf(running)) };
}

/** Lists the commands that have set content which this restore replaces. No deploy brings that content back. */
function commandsToRepeat({ table }: State, items: readonly StackItem[]): string[] {
  return items.flatMap(({ type, name, result }) => {
    if (result !== 'restored' || (type !== 'config' && type !== 'secret')) return [];
    return newestOf(table, type, name)?.stack === null ? `\`shoal ${type} set ${name}\`` : [];
  });
}

function undoNote(stack: string, filled: string[], reported: string[], commands: string[]): string {
  const isKept = (folder: string): boolean => reported.some((note) => offersRename(note, folder));
  const folders = filled.filter(isFolder).filter(isKept).join(', ');
  const revert = 'run one of the `shoal volume revert` commands above';
  const back = folders
    ? `move the restored ${folders} away and rename the previous files back, ${revert}, which takes back all named volumes but no bind mounts`
    : `${revert}, which takes all those volumes back`;
  const set =
    commands.length > 0
      ? `, replace the backup's values with the newer ones using ${commands.join(' and ')}`
      : '';
  return `to undo this restore, run \`shoal stop stack:${stack}\`, ${back}${set}, and deploy the newer version again`;
}

export async function overwriteStack(work: Work, backup: StackBackup, supplies: Supply[]) {
  const { member, routes, dryRun } = work;
  const { stack, stored } = backup.definition;
  const members = member.loop.read((state) => membersOf(state, stack));
  const definition = withSpecs(backup.definition, (spec) =>
    member.loop.read((state) => specToRestore(state, backup.definition, spec)),
  );
  const added = namesOf(members).filter((name) => !namesOf(stored.services).includes(name));
  const removals = added.map(
    (name): StackItem => ({ type: 'service', name, result: 'removed', detail: 'not in this backup' }),
  );
  const specs = definition.stored.services.map(({ spec }) => spec);
  refuseShared(work, definition);
  const steps = await planSteps(work, specs, supplies);
  const release = await replaceRelease(routes, definition, true);
  const items = [...(await restoreImages(work, backup)), ...release, ...removals];
  if (dryRun) return { steps, items, notes: [], services: [] };
  const commands = member.loop.read((state) => commandsToRepeat(state, release));
  const filled: string[] = [];
  try {
    await stop(work, stack);
    const reported = await restoreVolumes(work, steps, filled);
    const { notes, services } = await startRelease(work, definition, added, backup.manifest.at);
    if (reported.some(offersRevert)) notes.push(undoNote(stack, filled, reported, commands));
    return { steps, items, notes, services };
  } catch (error) {
    if (filled.length > 0 || steps.length === 0 || members.every(isAtStop) || error instanceof Unsure) {
      const advice = `to continue, repeat the command with --at ${secondOf(backup.manifest.at)}`;
      throw withOutcome(error, `${stack} may be partly restored, so it was not started: ${advice}`);
    }
    await start(work, namesOf(members.filter((one) => !isAtStop(one))));
    throw withOutcome(error, `${stack} is unchanged`);
  }
}
