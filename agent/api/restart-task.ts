/** Replaces the container of one task, on whatever host it runs. */
import { failure } from '../../protocol/contract/errors.ts';
import { tasksOf } from '../../protocol/queries/tasks.ts';
import { isFailure } from '../../protocol/services/find.ts';
import { slotOf } from '../../protocol/slot.ts';
import type { State } from '../../protocol/state.ts';
import { CallRefused } from '../calls/opening.ts';
import { peerOf, reach } from '../calls/reach.ts';
import { remoteRestart, restartHere } from '../calls/restart.ts';
import { findTarget } from '../gather/containers.ts';
import type { Member } from '../member.ts';
import { ApiError, memberOf, type Request, read } from '../requests/handler.ts';
import { firstLineOf } from '../system/error-text.ts';

interface Place {
  task: string;
  slot: string;
  hostId: string;
  host: string;
}

export async function restartTask(request: Request): Promise<{ restarting: string }> {
  const member = memberOf(request);
  const place = read(request, (state) => findPlace(state, request.params['task'] ?? ''));
  if (place.hostId === member.identity.host) {
    const refused = await restartHere(member.loop.command, place.slot);
    if (refused) throw new ApiError(refused.code, refused.message);
  } else await restartThere(member, place);
  return { restarting: place.task };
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

async function restartThere(member: Member, { task, slot, hostId, host }: Place): Promise<void> {
  const over = new AbortController();
  try {
    const stream = await reach(member, hostId, over.signal);
    await remoteRestart(stream, slot, peerOf(member, hostId));
  } catch (error) {
    over.abort();
    const code = error instanceof CallRefused ? error.code : 'UNREACHABLE';
    throw new ApiError(code, `${task} on ${host}: ${firstLineOf(error)}`);
  }
}
