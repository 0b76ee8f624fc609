/** Restarts one task, on whatever host it runs. */

import { slotOf } from '../../../protocol/base/slot.ts';
import type { State } from '../../../protocol/base/state.ts';
import { serviceTasks } from '../../../protocol/views/queries/tasks.ts';
import { ApiError } from '../../base/api-error.ts';
import { retry } from '../../base/waiting.ts';
import type { AskContext } from '../../between/calls/ask-hosts.ts';
import { kindOfError } from '../../between/calls/opening.ts';
import { restartTaskCall } from '../../between/calls/restart.ts';
import { findServiceOrSlot } from '../../features/gather/containers.ts';
import { orFail } from '../../features/inputs/or-fail.ts';
import { refuseOnWorker } from '../../features/inputs/worker.ts';
import { type ApiRequest, memberOf, readState } from '../requests/handler.ts';
import { allowDowntimeIn } from '../requests/query.ts';

/** Time for an agent that has just started to adopt its containers. The command line gives up after 45 s. */
const STARTING_MS = 30_000;
const RETRY_MS = 200;

interface Place {
  task: string;
  slot: string;
  hostId: string;
}

export async function handleTaskRestart(request: ApiRequest<AskContext>): Promise<{ restarting: string }> {
  const member = memberOf(request);
  refuseOnWorker(member);
  const place = readState(request, (state) => findPlace(state, request.params['task'] ?? ''));
  const keep = request.query.get('keep') === 'true';
  const { allowDowntime } = allowDowntimeIn(request.query);
  const wanted = { slot: place.slot, keep, allowDowntime };
  const restart = () => restartTaskCall.give(member, place.hostId, wanted, place.task);
  const isStarting = (error: unknown): boolean => kindOfError(error) === 'still-starting';
  await retry(restart, { everyMs: RETRY_MS, forMs: STARTING_MS, when: isStarting });
  return { restarting: place.task };
}

function findPlace(state: State, name: string): Place {
  const { service, slot } = orFail(findServiceOrSlot(state, name));
  if (slot === null) throw new ApiError('BAD_REQUEST', `${name} is a service: specify one of its tasks`);
  const task = serviceTasks(state, service).find((other) => other.name === `${service.name}.${slot}`);
  if (!task?.hostId || !task.host || task.containerId === null)
    throw new ApiError('NOT_RUNNING', `${name} is not running`);
  return { task: task.name, slot: slotOf(service.id, task.slot), hostId: task.hostId };
}
