/** Replaces the container of one task, on whatever host it runs. */
import { STILL_STARTING } from '../../../protocol/commands/restart.ts';
import type { Failure } from '../../../protocol/contract/errors.ts';
import { tasksOf } from '../../../protocol/queries/tasks.ts';
import { failure } from '../../../protocol/shared/errors.ts';
import { slotOf } from '../../../protocol/slot.ts';
import type { State } from '../../../protocol/state.ts';
import { ApiError } from '../../base/api-error.ts';
import { firstLineOf, textOf } from '../../base/system/error-text.ts';
import { retry } from '../../base/waiting.ts';
import type { Asking } from '../../between/calls/ask-hosts.ts';
import { CallRefused } from '../../between/calls/opening.ts';
import { peerOf, reach } from '../../between/calls/reach.ts';
import { remoteRestart, restartHere } from '../../between/calls/restart.ts';
import { findTarget } from '../../features/gather/containers.ts';
import { refuseWorker } from '../../features/inputs/worker.ts';
import { memberOf, orFail, type Request, read } from '../requests/handler.ts';

/** Time for an agent that has just started to adopt its containers. The command line gives up after 45 s. */
const STARTING_MS = 30_000;
const RETRY_MS = 200;

interface Place {
  task: string;
  slot: string;
  hostId: string;
  host: string;
}

export async function restartTask(request: Request<Asking>): Promise<{ restarting: string }> {
  const member = memberOf(request);
  refuseWorker(member);
  const place = read(request, (state) => findPlace(state, request.params['task'] ?? ''));
  const restart = async (): Promise<void> => {
    const refused = await (place.hostId === member.identity.host
      ? restartHere(member.loop.command, place.slot)
      : restartThere(member, place));
    if (refused) throw new ApiError(refused.code, `${place.task} on ${place.host}: ${refused.message}`);
  };
  const isStarting = (error: unknown): boolean => textOf(error).endsWith(`: ${STILL_STARTING.message}`);
  await retry(restart, { everyMs: RETRY_MS, forMs: STARTING_MS, when: isStarting });
  return { restarting: place.task };
}

function findPlace(state: State, name: string): Place {
  const { service, slot } = orFail(findTarget(state, name));
  if (slot === null) throw new ApiError('BAD_REQUEST', `${name} is a service: name one of its tasks`);
  const task = tasksOf(state, service).find((other) => other.name === `${service.name}.${slot}`);
  if (!task?.hostId || !task.host || task.containerId === null)
    throw new ApiError('NOT_RUNNING', `${name} does not run now`);
  return { task: task.name, slot: slotOf(service.id, task.slot), hostId: task.hostId, host: task.host };
}

async function restartThere(member: Asking, { slot, hostId }: Place): Promise<Failure | null> {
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
