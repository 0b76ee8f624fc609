/** The routes of `docker node`. */

import { object, oneOf, optional, text } from '../../../../protocol/base/wire/shape.ts';
import { labelsCheck } from '../../../../protocol/model/objects/types/shapes.ts';
import { isOverwritten } from '../../../../protocol/rows/records/overwritten.ts';
import { NODE_KEYS } from '../../../../protocol/views/swarm/api-keys.ts';
import { type SwarmNode, swarmNodes } from '../../../../protocol/views/swarm/nodes.ts';
import { findObject, STALE } from '../../../../protocol/views/swarm/objects.ts';
import { DockerError, type DockerRequest, type DockerRoutes, forAdmins, forReaders } from '../handler.ts';
import { filtersOf, flagOf, hasLabels } from '../input.ts';
import { cached, listOf } from './cache.ts';
import { look, order, orRefuse, refusal } from './core.ts';
import { COMMON_FILTERS, checkedBody, idIn, isAmong, matches, versionIn } from './input.ts';

const listed = cached(swarmNodes);

export const allNodes = (request: DockerRequest): SwarmNode[] =>
  look(request, (state) => listed(state, state));

export const namedNode = (request: DockerRequest, name = idIn(request)): SwarmNode =>
  orRefuse(findObject('node', name, allNodes(request), ({ ID, Description }) => [ID, Description.Hostname]));

export const availabilityCheck = oneOf('active', 'pause', 'drain');

const nodeSpec = object({
  Name: optional(text(253)),
  Labels: optional(labelsCheck),
  Role: oneOf('manager', 'worker'),
  Availability: availabilityCheck,
});

export const NODES: DockerRoutes = {
  'GET /nodes': forReaders((request) => {
    const filters = filtersOf(request, [...COMMON_FILTERS, 'node.label', 'role', 'membership']);
    const isWanted = ({ ID, Spec, Description }: SwarmNode): boolean =>
      matches(filters, ID, Description.Hostname, Description.Engine.Labels) &&
      hasLabels(Spec.Labels, filters['node.label']) &&
      isAmong(Spec.Role, filters.role) &&
      isAmong('accepted', filters.membership);
    return listOf(allNodes(request).filter(isWanted));
  }),
  'GET /nodes/:id': forReaders((request) => ({ body: namedNode(request) })),
  'POST /nodes/:id/update': forAdmins(async (request) => {
    const { Labels = {}, ...rest } = await checkedBody(
      request,
      NODE_KEYS,
      nodeSpec,
      'only Name, Labels, Role and Availability can be set on a node',
    );
    const version = versionIn(request, 'node');
    const host = namedNode(request).ID;
    const changed = await order<string[]>(request, {
      command: 'editHost',
      host,
      spec: { ...rest, Labels },
      version,
    });
    if (look(request, (state) => isOverwritten(state, 'node', host, changed))) throw refusal(STALE);
    return {};
  }),
  'DELETE /nodes/:id': forAdmins(async (request) => {
    const { ID, Status } = namedNode(request);
    const force = flagOf(request, 'force');
    if (Status.State !== 'down' && !force)
      throw new DockerError(
        400,
        `node ${ID} is not down and can't be removed: run \`docker swarm leave\` on it, or add --force`,
      );
    await order(request, { command: 'removeHost', host: ID, force });
    return {};
  }),
};
