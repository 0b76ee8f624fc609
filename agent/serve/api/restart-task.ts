/** Replaces the container of one task, on whatever host it runs. */
import { setTimeout as sleep } from 'node:timers/promises';
import { STILL_STARTING } from '../../../protocol/commands/restart.ts';
import type { Failure } from '../../../protocol/contract/errors.ts';
import { tasksOf } from '../../../protocol/queries/tasks.ts';
import { isFailure } from '../../../protocol/services/find.ts';
import { failure } from '../../../protocol/shared/errors.ts';
import { slotOf } from '../../../protocol/slot.ts';
import type { State } from '../../../protocol/state.ts';
import { ApiError } from '../../base/api-error.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import { CallRefused } from '../../between/calls/opening.ts';
import { peerOf, reach } from '../../between/calls/reach.ts';
import { remoteRestart, restartHere } from '../../between/calls/restart.ts';
import { findTarget } from '../../features/gather/containers.ts';
import type { Member } from '../../member.ts';
import { memberOf, type Request, read } from '../requests/handler.ts';

/** Time for an agent that has just started to adopt its containers. The command line gives up after 45 s. */
const STARTING_MS = 30_000;
const RETRY_MS = 200;

interface Place {
  task: string;
  slot: string;
  hostId: string;
  host: string;
}

export async function restartTask(request: Request): Promise<{ restarting: string }> {
  const member = memberOf(request);
  const place = read(request, (state) => findPlace(state, request.params['task'] ?? ''));
  const end = performance.now() + STARTING_MS;
  for (;;) {
    const refused = await (place.hostId === member.identity.host
      ? restartHere(member.loop.command, place.slot)
      : restartThere(member, place));
    if (!refused) return { restarting: place.task };
    if (refused.message !== STILL_STARTING.message || performance.now() >= end)
      throw new ApiError(refused.code, `${place.task} on ${place.host}: ${refused.message}`);
    await sleep(RETRY_MS);
  }
}

function findPlace(state: State, name: string): Place {
  if (state.identity.role !== 'operator')
    throw new ApiError('NOT_ALLOWED', 'this host joined as a worker: give the command on an operator host');
  const target = findTarget(state, name);
  if (isFailure(target)) throw new ApiError(target.code, target.message);
  const { service, slot } = target;
  if (slot === null) throw new ApiError('BAD_REQUEST', `${name} is a service: name one of its tasks`);
  const task = tasksOf(state, service).find((other) => other.name === `${service.name}.${slot}`);
  if (!task?.hostId || !task.host || task.containerId === null) {
    const { code, message } = failure('NOT_RUNNING', `${name} does not run now`);
    throw new ApiError(code, message);
  }
  return { task: task.name, slot: slotOf(service.id, task.slot), hostId: task.hostId, host: task.host };
}

async function restartThere(member: Member, { slot, hostId }: Place): Promise<Failure | null> {
  const over = new AbortController();
  try {
    const stream = await reach(member, hostId, over.signal);
    await remoteRestart(stream, slot, peerOf(member, hostId));
    return null;
  } catch (error) {
    over.abort();
    return failure(error instanceof CallRefused ? error.code : 'UNREACHABLE', firstLineOf(error));
  }
}
