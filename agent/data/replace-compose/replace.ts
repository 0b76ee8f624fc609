/** Replaces a Compose project on this host by a stack, or leaves the project as it was (rule D17). */

import { realpath } from 'node:fs/promises';
import type { ReplaceComposeResult } from '../../../protocol/base/contract/operations.ts';
import type { DeployResult } from '../../../protocol/base/contract/results.ts';
import type { Caller } from '../../../protocol/base/contract/rights.ts';
import { refuseUnconfirmed } from '../../../protocol/base/failures/consent.ts';
import { isBindPath } from '../../../protocol/base/formats/folder.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import { pairSpecsWithResults } from '../../../protocol/base/wait/standing.ts';
import type { WaitLimits } from '../../../protocol/base/wait/waiting.ts';
import {
  type ComposeReplacePlan,
  planComposeReplace,
  type StackDeployCommand,
} from '../../../protocol/control/commands/deploy/replace-compose.ts';
import {
  type ComposeContainer,
  containerNamesText,
  isAnonymousVolumeName,
  runningInStartOrder,
} from '../../../protocol/model/volumes/compose-project.ts';
import { volumeSources } from '../../../protocol/model/volumes/of-slot.ts';
import { specsChangedBy } from '../../../protocol/model/volumes/search.ts';
import { isVolumeName } from '../../../protocol/rows/records/volume.ts';
import { ApiError } from '../../base/api-error.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import type { OnProgress, Operation } from '../../between/operations/operation.ts';
import type { DockerApi } from '../../drivers/engine/docker/connection.ts';
import { isKeptVolumePath } from '../../drivers/engine/docker/image-files.ts';
import { findImagePlatforms } from '../../features/gather/platforms.ts';
import { resolveImageTags } from '../../features/gather/tags.ts';
import { orFail } from '../../features/inputs/or-fail.ts';
import { type ApiAnswer, submitCommand } from '../../loop/core.ts';
import { gatherVolumeFindings } from '../volumes/find.ts';
import { readComposeContainers, setRestartPolicy, stopComposeContainer } from './containers.ts';
import { hostNamesText } from './find.ts';
import { prefetchStackImages } from './images.ts';
import type { ComposeJournalEntry, ComposeReplaceContext } from './journal.ts';
import { readComposeReplaceRequest } from './request.ts';
import { undoComposeReplacement } from './undo.ts';
import { untilRunning } from './watch.ts';

export const replaceCompose =
  (
    member: ComposeReplaceContext,
    body: unknown,
    caller: Caller,
  ): Operation<ApiAnswer<ReplaceComposeResult>> =>
  async (report) => {
    const { deploy, limits, dryRun } = readComposeReplaceRequest(body);
    const { docker } = member;
    if (!docker)
      throw new ApiError('NOT_FOUND', 'this host has no Docker, so it cannot be running a Compose project');
    return alone(member, deploy.stack, async () => {
      const tags = await resolveImageTags(member, deploy);
      const given = {
        ...deploy,
        caller: caller.name,
        tags,
        platforms: await findImagePlatforms(member, deploy, tags),
      };
      const first = await plan(member, docker, given);
      if (!dryRun) requireConsent(first);
      for (const note of first.notes) report({ note });
      if (dryRun) return { data: resultOf(member, first, first.services) };
      report({ step: 'getting the images' });
      await prefetchStackImages(member, first, limits, report);
      // Plan again, since a pull may have taken hours.
      return carryOut(member, docker, await plan(member, docker, given), limits, report);
    });
  };

/**
 * Goes on with the replacements that an earlier agent has left: it waits for a stack that was deployed, and
 * undoes all others.
 */
export function resumeComposeReplacements(member: ComposeReplaceContext): void {
  const { docker, journal, log } = member;
  if (!docker) return;
  for (const entry of journal.entries()) {
    const { stack, wanted, limits } = entry;
    log('info', `resuming the replacement of the Compose project ${stack}`);
    const silent: OnProgress = () => undefined;
    const rest = async (): Promise<void> => {
      if (!wanted) throw new Error('the agent stopped before the stack was running');
      await untilRunning(member, wanted, limits, silent);
    };
    alone(member, stack, () => orUndo(member, docker, entry, silent, rest)).catch(() => undefined);
  }
}

async function alone<T>(member: ComposeReplaceContext, stack: string, action: () => Promise<T>): Promise<T> {
  const busy = member.locks.replaced;
  if (busy.has(stack))
    throw new ApiError(
      'BUSY',
      `the Compose project ${stack} is already being replaced: \`${shoalCommand('ps', stack)}\` shows the progress`,
    );
  busy.add(stack);
  return action().finally(() => busy.delete(stack));
}

async function plan(
  member: ComposeReplaceContext,
  docker: DockerApi,
  deploy: StackDeployCommand,
): Promise<ComposeReplacePlan> {
  const [containers, volumes] = await Promise.all([
    readComposeContainers(docker, deploy.stack),
    gatherVolumeFindings(member, deploy),
  ]);
  if (!containers.some(({ isRunning }) => isRunning))
    throw new ApiError(
      'NOT_RUNNING',
      `the Compose project ${deploy.stack} has stopped in the meantime: start it again`,
    );
  const folders = [
    ...containers.flatMap(({ data }) => data.map(({ source }) => source)),
    ...member.loop.read((state) => specsChangedBy(state, deploy)).flatMap(volumeSources),
  ].filter(isBindPath);
  const realPaths = Object.fromEntries(
    await Promise.all(folders.map(async (path) => [path, await realpath(path).catch(() => path)])),
  );
  const scratch = await scratchOf(member, docker, containers);
  return orFail(
    member.loop.read((state) =>
      planComposeReplace(state, { ...deploy, volumes }, { containers, realPaths, scratch }),
    ),
  );
}

/** The deploy itself would be refused too late, since the project has stopped by then. */
function requireConsent({ services, command }: ComposeReplacePlan): void {
  const findings = services.flatMap((one) => one.findings ?? []);
  orFail(refuseUnconfirmed(findings, command.confirm));
}

async function scratchOf(
  { identity }: ComposeReplaceContext,
  connection: DockerApi,
  containers: ComposeContainer[],
): Promise<string[]> {
  // The probe's container is named after its owner, so this owner must differ from the engine's to avoid a
  // clash.
  const owner = { mesh: () => identity.mesh, host: `${identity.host}-compose` };
  const scratch: string[] = [];
  for (const { imageId, data } of containers)
    for (const { source, target } of data)
      if (isAnonymousVolumeName(source) && !(await isKeptVolumePath({ connection, owner }, imageId, target)))
        scratch.push(source);
  return scratch;
}

async function carryOut(
  member: ComposeReplaceContext,
  docker: DockerApi,
  planned: ComposeReplacePlan,
  limits: WaitLimits,
  report: OnProgress,
): Promise<ApiAnswer<ReplaceComposeResult>> {
  requireConsent(planned);
  const { command: deploy, containers } = planned;
  const { journal } = member;
  const entry: ComposeJournalEntry = { stack: deploy.stack, containers, stopping: [], limits, wanted: null };
  const update = (change: Partial<ComposeJournalEntry>): void => journal.write(Object.assign(entry, change));
  journal.write(entry);
  return orUndo(member, docker, entry, report, async () => {
    // Stopped containers need the policy too: the engine starts those with `always` when it restarts.
    for (const container of containers)
      await setRestartPolicy(docker, container, { Name: 'no', MaximumRetryCount: 0 });
    for (const group of runningInStartOrder(containers).reverse()) {
      report({ step: `stopping ${containerNamesText(group)}` });
      update({ stopping: group.map(({ id }) => id) });
      await Promise.all(group.map((container) => stopComposeContainer(docker, container)));
    }
    const running = (await readComposeContainers(docker, deploy.stack)).filter(({ isRunning }) => isRunning);
    if (running.length > 0)
      throw new Error(`something has started ${containerNamesText(running)} in the meantime`);
    for (const { service, number, hostname, data, isOneOff } of containers)
      for (const { source: volume } of hostname && !isOneOff ? data : [])
        if (isVolumeName(volume))
          await submitCommand(member, {
            command: 'nameTasks',
            volume,
            hostnames: [[`${service}.${number}`, hostname ?? '']],
          });
    report({ step: `starting the stack ${deploy.stack}` });
    const answer = await submitCommand<DeployResult[]>(member, deploy);
    const wanted = pairSpecsWithResults(deploy.services, answer.data);
    update({ stopping: [], wanted });
    for (const note of answer.data.flatMap(({ notes = [] }) => notes)) report({ note });
    await untilRunning(member, wanted, limits, report);
    return { ...answer, data: resultOf(member, planned, answer.data) };
  });
}

/**
 * Runs the rest of a replacement, and undoes all of it if that fails. The log has the outcome, since the
 * client may be gone.
 */
async function orUndo<T>(
  member: ComposeReplaceContext,
  docker: DockerApi,
  entry: ComposeJournalEntry,
  report: OnProgress,
  rest: () => Promise<T>,
): Promise<T> {
  const { journal, log, closing } = member;
  const { stack } = entry;
  try {
    const result = await rest();
    log('info', `the stack ${stack} has replaced its Compose project`);
    return result;
  } catch (error) {
    closing.throwIfAborted();
    try {
      journal.write({ ...entry, wanted: null });
    } catch (fault) {
      // A full disk may be why the tasks failed, and must not keep the project down.
      log('warn', firstLineOf(fault));
    }
    const outcome = await undoComposeReplacement(member, docker, entry, report);
    const line = `${stack} was not replaced: ${firstLineOf(error)}; ${outcome}`;
    log('warn', line);
    throw new ApiError('NOT_RUNNING', line);
  } finally {
    journal.remove(stack);
  }
}

const resultOf = (
  member: ComposeReplaceContext,
  { containers, handovers }: ComposeReplacePlan,
  services: ReplaceComposeResult['services'],
): ReplaceComposeResult => ({
  host: hostNamesText(member, [member.identity.host]),
  stopped: runningInStartOrder(containers)
    .reverse()
    .flatMap((group) => group.map(({ name }) => name)),
  unnamed: handovers.map(({ service, replica, path, volume }) => ({
    task: `${service}.${replica}`,
    path,
    volume,
  })),
  services,
});
