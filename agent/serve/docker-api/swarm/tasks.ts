/** The routes that read tasks. */
import { isFailure } from '../../../../protocol/model/services/find.ts';
import { findObject } from '../../../../protocol/views/swarm/objects.ts';
import {
  formerTask,
  type ListedTask,
  type SwarmTask,
  swarmTasks,
} from '../../../../protocol/views/swarm/tasks.ts';
import { isTooEarlyToVerify } from '../../../../protocol/views/swarm/update-status.ts';
import { DockerError, type DockerRequest, type DockerRoutes, forReaders, type Reply } from '../handler.ts';
import { filtersOf, hasLabels } from '../input.ts';
import { cached, listOf } from './cache.ts';
import { look } from './core.ts';
import { beginsWith, COMMON_FILTERS, idIn, isAmong } from './input.ts';
import { namedNode } from './nodes.ts';
import { allServices, namedService } from './services.ts';

/** Tasks are the slowest list to compute, and they rarely change without a new row or verdict. */
const KEEP_MS = 3_000;
const listed = cached(swarmTasks, KEEP_MS);

const STATE =
  /^(new|pending|assigned|accepted|preparing|ready|starting|running|complete|shutdown|failed|rejected|remove|orphaned)$/;

function list(request: DockerRequest): Reply {
  const filters = filtersOf(request, [
    ...COMMON_FILTERS,
    'service',
    'node',
    'desired-state',
    '_up-to-date',
    'runtime',
  ]);
  const states = filters['desired-state']?.map((state) => state.toLowerCase());
  const wrong = states?.find((state) => !STATE.test(state));
  if (wrong !== undefined) throw new DockerError(400, `Invalid desired-state filter: '${wrong}'`);
  const nodes = filters.node?.map((name) => namedNode(request, name).ID);
  const named = filters.service?.map((name) => namedService(request, name).id);
  const services = allServices(request).filter(
    ({ id, spec }) =>
      isAmong(id, named) && hasLabels(spec.Labels, filters.label) && isAmong('container', filters.runtime),
  );
  const isWanted = ({ task, name, isUpToDate }: ListedTask): boolean =>
    beginsWith(task.ID, filters.id) &&
    beginsWith(name, filters.name) &&
    isAmong(task.NodeID, nodes) &&
    isAmong(task.DesiredState, states) &&
    (isUpToDate || !filters['_up-to-date']);
  const tasks = look(request, (state) =>
    services.flatMap((service) => {
      const own = listed(state, service)
        .filter(isWanted)
        .map(({ task }) => task);
      // Only the docker command's wait for an update uses this filter.
      return filters['_up-to-date'] && isTooEarlyToVerify(state, service) ? own.map(asStarting) : own;
    }),
  );
  return listOf(tasks);
}

const asStarting = (task: SwarmTask): SwarmTask =>
  task.Status.State === 'running' ? { ...task, Status: { ...task.Status, State: 'starting' } } : task;

export const namedTask = (request: DockerRequest): ListedTask =>
  look(request, (state) => {
    const services = allServices(request);
    const all = services.flatMap((service) => listed(state, service));
    const found = findObject('task', idIn(request), all, ({ task, name }) => [task.ID, name]);
    if (!isFailure(found)) return found;
    return services.flatMap((service) => formerTask(state, service, idIn(request)) ?? [])[0] ?? found;
  });

export const TASKS: DockerRoutes = {
  'GET /tasks': forReaders(list),
  'GET /tasks/:id': forReaders((request) => ({ body: namedTask(request).task })),
};
