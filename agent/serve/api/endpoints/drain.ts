/** The operation that drains a host. A task with data can leave the host only together with that data. */

import { z } from 'zod';
import { missingFinalSyncs } from '../../../../protocol/auction/standby/final.ts';
import type { HostInfo } from '../../../../protocol/base/contract/api.ts';
import type {
  DrainedLine,
  DrainRemainder,
  DrainResult,
  MoveProgressLine,
} from '../../../../protocol/base/contract/moves.ts';
import type { RestartedTask } from '../../../../protocol/base/contract/sessions.ts';
import { failure } from '../../../../protocol/base/failures/errors.ts';
import type { HostId } from '../../../../protocol/base/identity.ts';
import type { State } from '../../../../protocol/base/state.ts';
import { DEFAULT_WAIT_TIMEOUT_MS } from '../../../../protocol/base/wait/waiting.ts';
import {
  containerCountOn,
  describeDrainRemainder,
  drainRemainderLines,
  drainWarnings,
  isDrainComplete,
  pinnedTaskLines,
  volumesUsedOn,
} from '../../../../protocol/base/words/moves.ts';
import { refuseFallbackData } from '../../../../protocol/control/commands/volumes/move.ts';
import {
  describeDataLeftBehind,
  hostForIdleVolume,
  scaledDownVolumesAt,
} from '../../../../protocol/control/commands/volumes/retire.ts';
import { findHost, isFailure } from '../../../../protocol/model/services/find.ts';
import { volumeHome } from '../../../../protocol/model/volumes/home.ts';
import { hostInfo } from '../../../../protocol/views/queries/hosts.ts';
import { listVolumes } from '../../../../protocol/views/queries/volumes.ts';
import { ApiError } from '../../../base/api-error.ts';
import { delay } from '../../../base/waiting.ts';
import type { OnProgress } from '../../../between/operations/operation.ts';
import type { PlannedOperation } from '../../../between/operations/registry.ts';
import { askWhatIf, type WhatIfContext } from '../../../data/standby/whatif.ts';
import { tasksFollowingVolumes } from '../../../data/volumes/users.ts';
import { offlineDomainWarnings } from '../../../features/domains/retiring.ts';
import { validateBody } from '../../../features/inputs/body.ts';
import { orFail } from '../../../features/inputs/or-fail.ts';
import type { ApiAnswer } from '../../../loop/core.ts';
import {
  type ApiRequest,
  type FreshnessContext,
  memberOf,
  readState,
  runAuthorizedCommand,
  withFreshness,
} from '../../requests/handler.ts';
import { requireDrainConsent } from './host-consent.ts';
import { bandwidthLimitShape, type MoveParts, runVolumeMove } from './move-volume.ts';
import { listTasks } from './tasks.ts';

const LOOK_MS = 250;

const drainBody = z.strictObject({
  withData: z.boolean().optional(),
  timeoutMs: z.number().min(0).optional(),
  bytesPerSecond: bandwidthLimitShape,
});

export function beginHostDrain(
  request: ApiRequest<MoveParts & FreshnessContext & WhatIfContext>,
): PlannedOperation<ApiAnswer<DrainResult>, MoveProgressLine | DrainedLine> {
  const {
    withData = false,
    timeoutMs = DEFAULT_WAIT_TIMEOUT_MS,
    bytesPerSecond,
  } = validateBody(drainBody, request.body ?? {});
  if (bytesPerSecond !== undefined && !withData)
    throw new ApiError('BAD_REQUEST', 'a bandwidth limit only applies to moving volumes: add `--with-data`');
  const host = readState(request, (state) =>
    hostInfo(state, orFail(findHost(state, request.params['host'] ?? ''))),
  );
  // Use the id from here on, since two hosts may share a name.
  const { id, name } = host;
  return {
    title: `${timeoutMs === 0 ? 'begin to ' : ''}drain ${name}${withData ? ' with its data' : ''}`,
    about: { action: 'drain', name },
    isCancellable: true,
    shortfall: ({ data }) =>
      data.converged || timeoutMs === 0
        ? null
        : failure('TIMED_OUT', `${name} is not empty yet: ${describeDrainRemainder(data)}`),
    async run(report, cancelled) {
      await requireDrainConsent(request, id, withData);
      const restarting = withData ? readState(request, (state) => tasksWithDataOn(state, id)) : [];
      if (withData)
        await prefixed(
          `${name} was not drained`,
          moveData(request, { host: id, bytesPerSecond }, report, cancelled),
        );
      if (host.availability !== 'drain')
        await prefixed(`${name} was not drained`, warn(request, id, report, cancelled));
      const answer = await runAuthorizedCommand<HostInfo>(request, {
        command: 'setAvailability',
        host: id,
        availability: 'drain',
      });
      report({ drained: withFreshness(request, answer), ...(withData && { restarting }) });
      for (const message of readState(request, (state) => describePinnedTasks(state, host)))
        report({ message });
      const { warnings } = await offlineDomainWarnings(memberOf(request), [id]);
      for (const warning of warnings) report({ message: `warning: ${warning}` });
      const look = (waitedMs: number): DrainRemainder =>
        readState(request, (state) => leftOn(state, id, waitedMs));
      const end = await prefixed(
        `${name} remains drained`,
        waitUntilDrained(look, name, timeoutMs, report, cancelled),
      );
      if (end.converged && timeoutMs > 0)
        await untilSynced(request, id, timeoutMs - end.waitedMs, report, cancelled);
      return { ...answer, data: { host: answer.data, ...end } };
    },
  };
}

/** Leaves out the tasks that did not work before the drain either. */
function tasksWithDataOn(state: State, host: HostId): RestartedTask[] {
  const volumes = volumesUsedOn(listVolumes(state), host).map(({ name }) => name);
  return tasksFollowingVolumes(state, volumes).filter(({ containerId }) => containerId !== null);
}

const describePinnedTasks = (state: State, host: HostInfo): string[] =>
  pinnedTaskLines(listVolumes(state), host, (volume) => refuseFallbackData(state, [volume]) !== null);

async function warn(
  request: ApiRequest<WhatIfContext>,
  host: HostId,
  report: OnProgress,
  cancelled: AbortSignal,
): Promise<void> {
  const { cases } = await askWhatIf(memberOf(request), [{ lose: [], drain: [host] }], { isForAlert: true });
  for (const warning of cases.flatMap(drainWarnings)) report({ message: `warning: ${warning}` });
  cancelled.throwIfAborted();
}

/** Lets an error say how far the drain has come. */
const prefixed = <T>(outcome: string, part: Promise<T>): Promise<T> =>
  part.catch((error) => {
    throw error instanceof ApiError
      ? new ApiError(error.failure.code, `${outcome}: ${error.message}`)
      : error;
  });

async function moveData(
  request: ApiRequest<MoveParts>,
  { host, bytesPerSecond }: { host: HostId; bytesPerSecond: number | undefined },
  report: OnProgress<MoveProgressLine>,
  cancelled: AbortSignal,
): Promise<void> {
  // Volumes of one task move together, so list the volumes again after each move.
  for (;;) {
    cancelled.throwIfAborted();
    readState(request, (state) => checkUsedVolumes(state, host));
    const [next] = volumesUsedOn(readState(request, listVolumes), host);
    if (!next) break;
    const moved = await runVolumeMove(request, { volume: next.name, bytesPerSecond }, report, cancelled);
    report({ message: `moved ${next.name} to ${moved.host}, with ${next.usedBy.join(', ')}` });
  }
  for (const volume of readState(request, (state) => scaledDownVolumesAt(state, host)))
    await moveIdle(request, { host, volume, bytesPerSecond }, report, cancelled);
  for (const note of readState(request, (state) => describeDataLeftBehind(state, host))) report({ note });
}

/** Refuses before the first move, so that the host is not left half drained. */
function checkUsedVolumes(state: State, host: HostId): void {
  const used = volumesUsedOn(listVolumes(state), host).map(({ name }) => name);
  const refusal = refuseFallbackData(state, used);
  if (refusal) throw new ApiError(refusal.code, refusal.message);
}

/** No task needs this volume now, so the drain goes on if it cannot move. */
async function moveIdle(
  request: ApiRequest<MoveParts>,
  { host, volume, bytesPerSecond }: { host: HostId; volume: string; bytesPerSecond: number | undefined },
  report: OnProgress<MoveProgressLine>,
  cancelled: AbortSignal,
): Promise<void> {
  cancelled.throwIfAborted();
  // It may have moved together with another volume.
  if (readState(request, (state) => volumeHome(state, volume)) !== host) return;
  const to = readState(request, (state) => hostForIdleVolume(state, volume, host));
  if (to === undefined)
    return report({ note: `${volume} was not moved: no other host could run its services with their data` });
  try {
    const moved = await runVolumeMove(request, { volume, to, bytesPerSecond }, report, cancelled);
    report({ message: `moved ${volume} to ${moved.host}` });
  } catch (error) {
    if (cancelled.aborted || !(error instanceof ApiError)) throw error;
    report({ note: `${volume} was not moved: ${error.message}` });
  }
}

/** Waits for the final sync of each standby, and names those that have not had it (rule D40). */
async function untilSynced(
  request: ApiRequest,
  host: HostId,
  timeoutMs: number,
  report: OnProgress,
  cancelled: AbortSignal,
): Promise<void> {
  const until = performance.now() + timeoutMs;
  const missing = () => readState(request, (state) => missingFinalSyncs(state, host));
  while (performance.now() < until && !cancelled.aborted) {
    const next = missing().find(({ isPossible }) => isPossible);
    if (!next) break;
    report({ progress: [`waiting for the final sync of ${next.volume}`] });
    await delay(LOOK_MS, cancelled);
  }
  for (const volume of new Set(missing().map((one) => one.volume)))
    report({
      note: `a standby of ${volume} has had no final sync yet, so a failover may lose writes: \`shoal volume ls\` shows its age`,
    });
}

function leftOn(state: State, host: HostId, waitedMs: number): DrainRemainder {
  const tasks = listTasks(state, null, null, false).filter(
    (task) => task.hostId === host && task.state !== 'finished',
  );
  if (tasks.length > 0 || isFailure(findHost(state, host))) return { tasks, containers: 0 };
  return { tasks, containers: containerCountOn(hostInfo(state, host), waitedMs) };
}

export async function waitUntilDrained(
  look: (waitedMs: number) => DrainRemainder,
  host: string,
  timeoutMs: number,
  report: OnProgress,
  cancelled: AbortSignal,
): Promise<Omit<DrainResult, 'host'>> {
  const start = performance.now();
  for (;;) {
    const waitedMs = Math.round(performance.now() - start);
    const left = look(waitedMs);
    const converged = isDrainComplete(left);
    if (converged || waitedMs >= timeoutMs) return { ...left, converged, waitedMs };
    report({ progress: drainRemainderLines(left, host) });
    await delay(LOOK_MS, cancelled);
    cancelled.throwIfAborted();
  }
}
