/** Finds the containers behind tasks, for reading logs and running commands. */

import { specifiedSlots } from '../../../protocol/auction/slots/slots.ts';
import { taskName } from '../../../protocol/auction/slots/task-name.ts';
import type { TaskState } from '../../../protocol/base/contract/api.ts';
import type { Failure } from '../../../protocol/base/contract/errors.ts';
import type { ClaimId } from '../../../protocol/base/engine.ts';
import { failure } from '../../../protocol/base/failures/errors.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import { claimId, slotOf } from '../../../protocol/base/slot.ts';
import type { State } from '../../../protocol/base/state.ts';
import { taskIdOfContainer } from '../../../protocol/base/task-id.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import { stoppedMessage } from '../../../protocol/base/words/stopped.ts';
import { findService, isFailure } from '../../../protocol/model/services/find.ts';
import { isStopped, type Service } from '../../../protocol/model/services/read.ts';
import { entriesOf } from '../../../protocol/rows/records/table.ts';
import type { RunPeriod } from '../../../protocol/views/queries/container-runs.ts';
import { serviceTasks } from '../../../protocol/views/queries/tasks.ts';

export interface TaskContainer {
  task: string;
  taskId: string;
  serviceId: string;
  claim: ClaimId;
  state: TaskState;
  host: string;
  hostId: HostId;
  /** the container's name and id in its engine */
  container: string;
  containerId: string;
  /** time of the last change in Unix ms, by the clock of its host */
  sinceMs: number;
  /** true if it belongs to the latest release of its service */
  isLatest: boolean;
  /** the only part of its log that is wanted */
  run?: RunPeriod;
}

export function serviceContainers(state: State, service: Service): TaskContainer[] {
  return serviceTasks(state, service).flatMap((task) => {
    const { name, host, hostId, slot, containerId, since } = task;
    const claims = entriesOf(state.table, 'claim', slotOf(service.id, slot));
    const claim = claims.find(({ body }) => body.containerId === containerId);
    const container = claim?.body.container;
    if (!host || !hostId || !containerId || !container) return [];
    const sinceMs = since === null ? 0 : Date.parse(since);
    const taskId = taskIdOfContainer(slotOf(service.id, slot), container);
    return [
      {
        task: name,
        taskId,
        serviceId: service.id,
        claim: claimId(claim.row.id, claim.row.group),
        state: task.state,
        host,
        hostId,
        container,
        containerId,
        sinceMs,
        isLatest: !task.isFormer,
      },
    ];
  });
}

const RUNS = new Set<TaskState>(['running', 'unhealthy', 'starting', 'stopping']);

export interface ServiceOrSlot {
  service: Service;
  /** null: all of its tasks */
  slot: string | null;
}

/**
 * Finds SERVICE or SERVICE.REPLICA. A service's own name may contain dots, so the whole text is tried first.
 */
export function findServiceOrSlot(state: State, target: string): ServiceOrSlot | Failure {
  const whole = findService(state, target);
  if (!isFailure(whole)) return { service: whole, slot: null };
  const at = target.lastIndexOf('.');
  const service = at > 0 ? findService(state, target.slice(0, at)) : whole;
  // Several stacks have a service of this name. That message helps more than "not found".
  if (isFailure(service)) return service.code === 'BAD_REQUEST' ? service : whole;
  const slot = target.slice(at + 1);
  // A scheduled job has no tasks between its runs, and yet their output can be read.
  const resting = service.schedule || isStopped(service) ? specifiedSlots(state, service) : [];
  const tasks =
    resting.length > 0
      ? resting.map((one) => ({ name: taskName(state, one) }))
      : serviceTasks(state, service);
  const isThere = tasks.some(({ name }) => name === `${service.name}.${slot}`);
  return isThere ? { service, slot } : noSuchTask(service, slot, tasks);
}

/** Finds a running container by SERVICE, SERVICE.REPLICA, a task's name or a container's id. */
export function findRunningContainer(state: State, target: string): TaskContainer | Failure {
  const found = findServiceOrSlot(state, target);
  if (!isFailure(found)) return bestOf(state, found, target);
  const all = [...state.services.values()].flatMap((each) => serviceContainers(state, each));
  const byId =
    target.length >= 12 ? all.find(({ containerId }) => containerId.startsWith(target)) : undefined;
  return byId ?? found;
}

/** Picks a container of this host that serves, else one of another host, else one that does not serve yet. */
function bestOf(state: State, { service, slot }: ServiceOrSlot, target: string): TaskContainer | Failure {
  const tasks = serviceTasks(state, service);
  const isMeant = (task: string): boolean => slot === null || task === `${service.name}.${slot}`;
  const meant = tasks.filter(({ name }) => isMeant(name));
  const why = service.schedule
    ? `it is a scheduled job; use \`${shoalCommand('run', service.name, '--', 'COMMAND')}\` to run a command with its settings`
    : 'it is scaled to 0';
  if (meant.length === 0 && isStopped(service))
    return failure('NOT_RUNNING', stoppedMessage(service.name), 'service-stopped');
  if (meant.length === 0) return failure('NOT_RUNNING', `${service.name} has no tasks: ${why}`);
  const running = serviceContainers(state, service).filter((one) => isMeant(one.task) && RUNS.has(one.state));
  const rank = (one: TaskContainer): number =>
    (one.state === 'running' ? 0 : 2) + (one.hostId === state.self ? 0 : 1);
  const [best] = running.sort((a, b) => rank(a) - rank(b));
  if (best) return best;
  const reason = meant[0]?.message ? `: ${meant[0].message}` : '';
  return failure('NOT_RUNNING', `${target} is not running, it is ${meant[0]?.state ?? 'gone'}${reason}`);
}

/** A message names at most this many tasks of a service. */
const MAX_NAMED = 5;

function noSuchTask({ name }: Service, slot: string, tasks: { name: string }[]): Failure {
  const all = tasks.map((task) => task.name).sort((a, b) => a.localeCompare(b, 'en', { numeric: true }));
  const names = all.slice(0, MAX_NAMED);
  if (all.length > MAX_NAMED) names.push(`... ${all.at(-1)}`);
  const known = names.length === 0 ? 'it has none' : `it has ${names.join(', ')}`;
  return failure('NOT_FOUND', `${name} has no task ${slot}: ${known}`);
}
