/** The operation that drains a host. A task with data can leave the host only together with that data. */

import { z } from 'zod';
import type { HostInfo, VolumeInfo } from '../../../protocol/contract/api.ts';
import { isFolder } from '../../../protocol/contract/folder.ts';
import {
  type Copied,
  type Drain,
  type Drained,
  type Left,
  leftText,
} from '../../../protocol/contract/moves.ts';
import { DEFAULT_TIMEOUT_MS } from '../../../protocol/contract/waiting.ts';
import type { HostId } from '../../../protocol/identity.ts';
import { hostInfo } from '../../../protocol/queries/hosts.ts';
import { listVolumes } from '../../../protocol/queries/volumes.ts';
import { findHost, isFailure } from '../../../protocol/services/find.ts';
import type { State } from '../../../protocol/state.ts';
import { delay } from '../../engine/pace.ts';
import type { Report } from '../../operations/operation.ts';
import type { Planned } from '../../operations/registry.ts';
import { readBody } from '../../requests/body.ts';
import { type Answer, ApiError, command, envelopeOf, type Request, read } from '../../requests/handler.ts';
import { namedHost } from './hosts.ts';
import { carryVolume, leftBehind } from './move-volume.ts';
import { listTasks } from './tasks.ts';

const LOOK_MS = 250;

const drainBody = z.strictObject({
  withData: z.boolean().optional(),
  timeoutMs: z.number().min(0).optional(),
});

export function planDrain(request: Request): Planned<Answer<Drain>, Copied | Drained> {
  const { withData = false, timeoutMs = DEFAULT_TIMEOUT_MS } = readBody(drainBody, request.body ?? {});
  const host = read(request, (state) => hostInfo(state, namedHost(state, request.params['host'] ?? '')));
  // Use the id from here on, since two hosts may share a name.
  const { id, name } = host;
  return {
    title: `drain ${name}${withData ? ' with its data' : ''}`,
    isCancellable: true,
    async run(report, cancelled) {
      if (withData) await prefixed(`${name} was not drained`, moveData(request, id, report, cancelled));
      const answer = await command<HostInfo>(request, {
        command: 'setAvailability',
        host: id,
        availability: 'drain',
      });
      report({ drained: envelopeOf(request, answer) });
      for (const message of stayingLines(usedOn(request, id), name)) report({ message });
      const look = (): Left => read(request, (state) => leftOn(state, id));
      const end = await prefixed(
        `${name} stays drained`,
        untilEmpty(look, name, timeoutMs, report, cancelled),
      );
      return { ...answer, data: { host: answer.data, ...end } };
    },
  };
}

/** Lets an error say how far the drain has come. */
const prefixed = <T>(outcome: string, part: Promise<T>): Promise<T> =>
  part.catch((error) => {
    throw error instanceof ApiError
      ? new ApiError(error.failure.code, `${outcome}: ${error.message}`)
      : error;
  });

const usedOn = (request: Request, host: HostId): VolumeInfo[] =>
  read(request, listVolumes).filter(
    ({ hostId, usedBy, isRemote }) => hostId === host && usedBy.length > 0 && !isRemote,
  );

async function moveData(
  request: Request,
  host: HostId,
  report: Report<Copied>,
  cancelled: AbortSignal,
): Promise<void> {
  // Volumes of one task move together, so list the volumes again after each move.
  for (;;) {
    cancelled.throwIfAborted();
    const next = usedOn(request, host).find(({ unnamed }) => !unnamed);
    if (!next) return;
    const moved = await carryVolume(request, { volume: next.name }, report, cancelled);
    report({ message: `moved ${next.name} to ${moved.host}, with ${next.usedBy.join(', ')}` });
  }
}

/** Names the tasks that wait until the host is active again, and what would move them. */
function stayingLines(used: readonly VolumeInfo[], host: string): string[] {
  const staying = used.filter(({ unnamed }) => !unnamed);
  const lines = staying.map(({ name, usedBy }) => {
    const advice = isFolder(name)
      ? 'a bind mount stays with its host, a named volume could move'
      : `\`shoal volume move ${name} --to HOST\` moves it`;
    return `${usedBy.join(', ')} stops, since its data is in ${name} on ${host}: ${advice}`;
  });
  if (staying.some(({ name }) => !isFolder(name)))
    lines.push(`\`shoal host drain ${host} --with-data\` moves all of them`);
  return [...leftBehind(used), ...lines];
}

/** A host that is down or was removed has no containers, since they cannot be listed. */
function leftOn(state: State, host: HostId): Left {
  const tasks = listTasks(state, null, null, false).filter(
    (task) => task.hostId === host && task.state !== 'finished',
  );
  if (tasks.length > 0 || isFailure(findHost(state, host))) return { tasks, containers: 0 };
  const info = hostInfo(state, host);
  return { tasks, containers: info.state === 'alive' ? (info.load?.containers ?? 0) : 0 };
}

export async function untilEmpty(
  look: () => Left,
  host: string,
  timeoutMs: number,
  report: Report,
  cancelled: AbortSignal,
): Promise<Omit<Drain, 'host'>> {
  const start = performance.now();
  for (;;) {
    const left = look();
    const converged = left.tasks.length === 0 && left.containers === 0;
    const waitedMs = Math.round(performance.now() - start);
    if (converged || waitedMs >= timeoutMs) return { ...left, converged, waitedMs };
    const tasks = left.tasks.map(
      (task) => `  ${[task.name, task.host, task.state, task.message].filter((word) => word).join('  ')}`,
    );
    report({ progress: [`${host}: ${leftText(left)}`, ...tasks] });
    await delay(LOOK_MS, cancelled);
    cancelled.throwIfAborted();
  }
}
