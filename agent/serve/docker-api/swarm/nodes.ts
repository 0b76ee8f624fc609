/** The routes of `docker node`. */

import { object, oneOf, optional, text } from '../../../../protocol/base/wire/shape.ts';
import { labelsShape } from '../../../../protocol/model/objects/types/shapes.ts';
import { isOwnEditOverwritten } from '../../../../protocol/rows/records/overwritten.ts';
import { NODE_BODY_KEYS } from '../../../../protocol/views/swarm/api-keys.ts';
import { type SwarmNode, swarmNodes } from '../../../../protocol/views/swarm/nodes.ts';
import { findSwarmObject, OUT_OF_SEQUENCE_FAILURE } from '../../../../protocol/views/swarm/objects.ts';
import { DockerError, type DockerRequest, type DockerRoutes, forAdmins, forReaders } from '../handler.ts';
import { dockerFiltersOf, matchesLabelFilter, queryFlag } from '../input.ts';
import { cachedByState, cachedListReply } from './cache.ts';
import { orSwarmError, readSwarm, swarmCommand, toSwarmError } from './core.ts';
import {
  COMMON_FILTERS,
  idParam,
  matchesExact,
  matchesFilters,
  objectVersionParam,
  readCheckedSwarmBody,
} from './input.ts';

const listed = cachedByState(swarmNodes);

export const allNodes = (request: DockerRequest): SwarmNode[] =>
  readSwarm(request, (state) => listed(state, state));

export const namedNode = (request: DockerRequest, name = idParam(request)): SwarmNode =>
  orSwarmError(
    findSwarmObject('node', name, allNodes(request), ({ ID, Description }) => [ID, Description.Hostname]),
  );

export const availabilityShape = oneOf('active', 'pause', 'drain');

const nodeSpec = object({
  Name: optional(text(253)),
  Labels: optional(labelsShape),
  Role: oneOf('manager', 'worker'),
  Availability: availabilityShape,
});

export const NODE_ROUTES: DockerRoutes = {
  'GET /nodes': forReaders((request) => {
    const filters = dockerFiltersOf(request, [...COMMON_FILTERS, 'node.label', 'role', 'membership']);
    const isWanted = ({ ID, Spec, Description }: SwarmNode): boolean =>
      matchesFilters(filters, ID, Description.Hostname, Description.Engine.Labels) &&
      matchesLabelFilter(Spec.Labels, filters['node.label']) &&
      matchesExact(Spec.Role, filters.role) &&
      matchesExact('accepted', filters.membership);
    return cachedListReply(allNodes(request).filter(isWanted));
  }),
  'GET /nodes/:id': forReaders((request) => ({ body: namedNode(request) })),
  'POST /nodes/:id/update': forAdmins(async (request) => {
    const { Labels = {}, ...rest } = await readCheckedSwarmBody(
      request,
      NODE_BODY_KEYS,
      nodeSpec,
      'only Name, Labels, Role and Availability can be set on a node',
    );
    const version = objectVersionParam(request, 'node');
    const host = namedNode(request).ID;
    const changed = await swarmCommand<string[]>(request, {
      command: 'editHost',
      host,
      spec: { ...rest, Labels },
      version,
    });
    if (readSwarm(request, (state) => isOwnEditOverwritten(state, 'node', host, changed)))
      throw toSwarmError(OUT_OF_SEQUENCE_FAILURE);
    return {};
  }),
  'DELETE /nodes/:id': forAdmins(async (request) => {
    const { ID, Status } = namedNode(request);
    const force = queryFlag(request, 'force');
    if (Status.State !== 'down' && !force)
      throw new DockerError(
        400,
        `node ${ID} is not down and can't be removed: run \`docker swarm leave\` on it, or add --force`,
      );
    await swarmCommand(request, { command: 'removeHost', host: ID, force });
    return {};
  }),
};
