/** The routes that read tasks. */
import { isFailure } from '../../../../protocol/model/services/find.ts';
import { findSwarmObject } from '../../../../protocol/views/swarm/objects.ts';
import {
  findFormerTask,
  type ListedSwarmTask,
  type SwarmTask,
  swarmTasks,
} from '../../../../protocol/views/swarm/tasks.ts';
import { mustDelayDockerVerify } from '../../../../protocol/views/swarm/update-status.ts';
import {
  DockerError,
  type DockerReply,
  type DockerRequest,
  type DockerRoutes,
  forReaders,
} from '../handler.ts';
import { dockerFiltersOf, matchesLabelFilter } from '../input.ts';
import { cachedByState, cachedListReply } from './cache.ts';
import { readSwarm } from './core.ts';
import { COMMON_FILTERS, idParam, matchesExact, matchesPrefix } from './input.ts';
import { namedNode } from './nodes.ts';
import { allServices, namedService } from './services.ts';

/** Tasks are the slowest list to compute, and they rarely change without a new row or verdict. */
const KEEP_MS = 3_000;
const listed = cachedByState(swarmTasks, KEEP_MS);

const STATE =
  /^(new|pending|assigned|accepted|preparing|ready|starting|running|complete|shutdown|failed|rejected|remove|orphaned)$/;

function list(request: DockerRequest): DockerReply {
  const filters = dockerFiltersOf(request, [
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
      matchesExact(id, named) &&
      matchesLabelFilter(spec.Labels, filters.label) &&
      matchesExact('container', filters.runtime),
  );
  const isWanted = ({ task, name, isUpToDate }: ListedSwarmTask): boolean =>
    matchesPrefix(task.ID, filters.id) &&
    matchesPrefix(name, filters.name) &&
    matchesExact(task.NodeID, nodes) &&
    matchesExact(task.DesiredState, states) &&
    (isUpToDate || !filters['_up-to-date']);
  const tasks = readSwarm(request, (state) =>
    services.flatMap((service) => {
      const own = listed(state, service)
        .filter(isWanted)
        .map(({ task }) => task);
      // Only the docker command's wait for an update uses this filter.
      return filters['_up-to-date'] && mustDelayDockerVerify(state, service) ? own.map(asStarting) : own;
    }),
  );
  return cachedListReply(tasks);
}

const asStarting = (task: SwarmTask): SwarmTask =>
  task.Status.State === 'running' ? { ...task, Status: { ...task.Status, State: 'starting' } } : task;

export const namedTask = (request: DockerRequest): ListedSwarmTask =>
  readSwarm(request, (state) => {
    const services = allServices(request);
    const all = services.flatMap((service) => listed(state, service));
    const found = findSwarmObject('task', idParam(request), all, ({ task, name }) => [task.ID, name]);
    if (!isFailure(found)) return found;
    return services.flatMap((service) => findFormerTask(state, service, idParam(request)) ?? [])[0] ?? found;
  });

export const TASK_ROUTES: DockerRoutes = {
  'GET /tasks': forReaders(list),
  'GET /tasks/:id': forReaders((request) => ({ body: namedTask(request).task })),
};
