/** Finds the tasks that a list of service, task, stack and host names refers to. */
import type { NameMatch, TaskInfo } from '../../../protocol/base/contract/api.ts';
import type { Failure } from '../../../protocol/base/contract/errors.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import type { State } from '../../../protocol/base/state.ts';
import { hostName, knownHosts } from '../../../protocol/membership/verdict/view.ts';
import {
  findHost,
  findService,
  findStack,
  isFailure,
  notFound,
} from '../../../protocol/model/services/find.ts';
import type { Service } from '../../../protocol/model/services/read.ts';
import { serviceTasks } from '../../../protocol/views/queries/tasks.ts';
import { findServiceOrSlot } from './containers.ts';

/** Tasks of one service: `slot` and `hostId` limit them; null means all. */
export interface TaskSelection {
  service: Service;
  slot: string | null;
  hostId: HostId | null;
}

interface Meant {
  kind: NameMatch['kind'];
  chosen: TaskSelection[];
}

/** Reads a list such as `shop_web,shop_db.2,h3`. Names cannot contain a comma. */
export function selectTasks(state: State, names: string): TaskSelection[] | Failure {
  const found = names.split(',').map((name) => resolveTaskSelector(state, name));
  return found.find(isFailure) ?? found.flatMap((meant) => (isFailure(meant) ? [] : meant.chosen));
}

export const isTaskSelected = (
  chosen: readonly TaskSelection[],
  { name, serviceId, hostId }: Pick<TaskInfo, 'name' | 'serviceId' | 'hostId'>,
): boolean =>
  chosen.some(
    ({ service, slot, hostId: only }) =>
      service.id === serviceId &&
      (slot === null || name === `${service.name}.${slot}`) &&
      (only === null || only === hostId),
  );

/**
 * Finds what one name means. A service wins over a task, a stack and a host of the same name, so that a new
 * stack does not change what a command means. `stack:shop` and `host:h2` choose explicitly.
 */
export function resolveTaskSelector(state: State, name: string): Meant | Failure {
  const [, kind, rest = ''] = /^(stack|host):(.*)$/.exec(name) ?? [];
  if (kind === 'stack') return stackMeant(state, rest);
  if (kind === 'host') return hostMeant(state, rest);
  const target = findServiceOrSlot(state, name);
  if (!isFailure(target)) {
    return { kind: target.slot === null ? 'service' : 'task', chosen: [{ ...target, hostId: null }] };
  }
  const other = [stackMeant(state, name), hostMeant(state, name)].find((meant) => !isFailure(meant));
  return other ?? missing(state, name, target);
}

function stackMeant(state: State, name: string): Meant | Failure {
  const services = findStack(state, name);
  if (isFailure(services)) return services;
  return { kind: 'stack', chosen: services.map((service) => ({ service, slot: null, hostId: null })) };
}

function hostMeant(state: State, name: string): Meant | Failure {
  const hostId = findHost(state, name);
  if (isFailure(hostId)) return hostId;
  const services = [...state.services.values()].filter((service) =>
    serviceTasks(state, service, true).some((task) => task.hostId === hostId),
  );
  return { kind: 'host', chosen: services.map((service) => ({ service, slot: null, hostId })) };
}

/** Explains why a name was not found. A service that exists but has no such task gives the better message. */
function missing(state: State, name: string, target: Failure): Failure {
  const service = findService(state, name);
  if (!isFailure(service) || service.message !== target.message || target.code !== 'NOT_FOUND') return target;
  const services = [...state.services.values()];
  const hosts = knownHosts(state).map((id) => hostName(state, id));
  const known = [
    ...services.map((each) => each.name),
    ...services.flatMap(({ stack }) => stack ?? []),
    ...hosts,
  ];
  return notFound('service', name, known);
}
