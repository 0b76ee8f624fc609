/** Endpoints for tasks, for `inspect` of any object by name, and for why a task runs where it does. */

import type { ApiRoutes, TaskInfo } from '../../../../protocol/base/contract/api.ts';
import { isStackOfUser, restrictedUser } from '../../../../protocol/base/formats/rights.ts';
import type { State } from '../../../../protocol/base/state.ts';
import { hostName, knownHosts } from '../../../../protocol/membership/verdict/view.ts';
import {
  findHost,
  findService,
  findServiceOrStack,
  findStack,
  isFailure,
  notFound,
} from '../../../../protocol/model/services/find.ts';
import type { Service } from '../../../../protocol/model/services/read.ts';
import { serviceFixes } from '../../../../protocol/views/problems/index.ts';
import { hostInfo } from '../../../../protocol/views/queries/hosts.ts';
import { withStoppingTasks } from '../../../../protocol/views/queries/old-tasks.ts';
import { serviceDetail } from '../../../../protocol/views/queries/services.ts';
import { stackDetail } from '../../../../protocol/views/queries/stacks.ts';
import { serviceTasks } from '../../../../protocol/views/queries/tasks.ts';
import { placementInfo } from '../../../../protocol/views/queries/why.ts';
import { askStoppingTasks } from '../../../between/calls/old-tasks.ts';
import { type ProgressGatherContext, withStartProgress } from '../../../features/gather/activity.ts';
import { findServiceOrSlot } from '../../../features/gather/containers.ts';
import { searchEndedTasks } from '../../../features/gather/ended.ts';
import { isTaskSelected, resolveTaskSelector, selectTasks } from '../../../features/gather/targets.ts';
import { orFail } from '../../../features/inputs/or-fail.ts';
import { type ApiHandlers, memberOf, readState } from '../../requests/handler.ts';
import { handleTaskRestart } from '../restart-task.ts';

/** Less than a client waits for an answer. */
const SEARCH_MS = 4_000;

export const taskEndpoints = {
  'GET /tasks': async (request) => {
    const { query } = request;
    const all = query.get('all') === 'true';
    const old = query.get('old') === 'true' ? await askStoppingTasks(memberOf(request)) : [];
    const tasks = readState(request, (state) =>
      listTasks(state, query.get('service'), query.get('host'), all, old),
    );
    if (query.get('activity') !== 'true') return { data: tasks };
    // The activity of a task has the last line of its log.
    const user = restrictedUser(request.caller.user);
    const isShown = ({ serviceId }: TaskInfo) =>
      !user ||
      isStackOfUser(
        user,
        readState(request, ({ services }) => services.get(serviceId)?.stack),
      );
    return {
      data: tasks.flatMap((task) => (isShown(task) ? withStartProgress(memberOf(request), [task]) : task)),
    };
  },
  'POST /tasks/:task/restart': async (request) => ({ data: await handleTaskRestart(request) }),
  'GET /stopping/:id': async (request) => {
    const search = searchEndedTasks(
      memberOf(request),
      request.params['id'] ?? '',
      AbortSignal.timeout(SEARCH_MS),
    );
    await search.look();
    const stopping = readState(request, search.found).filter(({ state }) => state === 'stopping');
    return { data: [...new Set(stopping.map(({ host }) => host))] };
  },
  'GET /targets/:names': async (request) => ({
    data: readState(request, (state) => targets(state, request.params['names'] ?? '')),
  }),
  'GET /inspect/:name': async (request) => ({
    data: readState(request, (state) => inspect(state, request.params['name'] ?? '')),
  }),
  'GET /why/:target': async (request) => ({
    data: readState(request, (state) => why(state, request.params['target'] ?? '')),
  }),
} satisfies Partial<ApiHandlers<ProgressGatherContext>>;

export function listTasks(
  state: State,
  names: string | null,
  host: string | null,
  all: boolean,
  old: readonly TaskInfo[] = [],
): ApiRoutes['GET /tasks']['out'] {
  const chosen = names === null ? null : orFail(selectTasks(state, names));
  const services = chosen ? new Set(chosen.map(({ service }) => service)) : state.services.values();
  const claimed = [...services]
    .sort((a, b) => a.name.localeCompare(b.name))
    .flatMap((service) => serviceTasks(state, service, all));
  const shown = old.filter((task) => all || task.state === 'stopping');
  const tasks = withStoppingTasks(claimed, shown).filter((task) => !chosen || isTaskSelected(chosen, task));
  if (host === null) return tasks;
  const id = orFail(findHost(state, host));
  return tasks.filter((task) => task.hostId === id);
}

function targets(state: State, names: string): ApiRoutes['GET /targets/:names']['out'] {
  return names.split(',').map((name) => {
    const { kind, chosen } = orFail(resolveTaskSelector(state, name));
    return { name, kind, services: chosen.map(({ service }) => ({ id: service.id, name: service.name })) };
  });
}

function inspect(state: State, name: string): ApiRoutes['GET /inspect/:name']['out'] {
  const [, kind, rest = ''] = /^(stack|host):(.*)$/.exec(name) ?? [];
  if (kind === 'host') return { type: kind, object: hostInfo(state, orFail(findHost(state, rest))) };
  if (kind === 'stack' && orFail(findStack(state, rest)))
    return { type: kind, object: stackDetail(state, rest) };
  const service = findService(state, name);
  if (!isFailure(service)) return { type: 'service', object: serviceDetail(state, service) };
  const host = findHost(state, name);
  if (!isFailure(host)) return { type: 'host', object: hostInfo(state, host) };
  const all = listTasks(state, null, null, true);
  const task = all.find(
    (t) =>
      t.name === name || t.containerId === name || (name.length >= 12 && t.containerId?.startsWith(name)),
  );
  if (task) return { type: 'task', object: task };
  if (!isFailure(findStack(state, name))) return { type: 'stack', object: stackDetail(state, name) };
  const hosts = knownHosts(state).map((id) => hostName(state, id));
  const stacks = [...state.services.values()].flatMap(({ stack }) => stack ?? []);
  const names = [...state.services.values(), ...all].map((one) => one.name);
  return orFail<never>(notFound('service, host or task', name, [...names, ...hosts, ...stacks]));
}

function why(state: State, target: string): ApiRoutes['GET /why/:target']['out'] {
  const [found, services] = [findServiceOrSlot(state, target), findServiceOrStack(state, target)];
  if (isFailure(found) && !isFailure(services)) return withFixes(state, services, null);
  const { service, slot } = orFail(found);
  return withFixes(state, [service], slot);
}

function withFixes(state: State, services: readonly Service[], slot: string | null) {
  const fixesFor = serviceFixes(state, services);
  return services.flatMap((service) => {
    const fixes = fixesFor(service);
    return placementInfo(state, service, slot).map((info) => ({ ...info, fixes }));
  });
}
