/** The routes that concern both containers and overlay networks. */

import { SERVICE_ID_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { passToEngine } from '../engine.ts';
import { queryFleetContainers } from '../fleet/list.ts';
import { networkEndpointsOf } from '../fleet/networks.ts';
import { proxyToOwningEngine } from '../fleet/routes.ts';
import {
  DockerError,
  type DockerHandler,
  type DockerRequest,
  type DockerRoutes,
  forAdmins,
  forReaders,
} from '../handler.ts';
import { swarmCommand } from '../swarm/core.ts';
import { namedOverlayNetwork } from '../swarm/networks.ts';
import { withShortTimeout } from '../system.ts';
import { connectToNetwork, disconnectFromNetwork, handleContainerCreate } from './attach.ts';
import { configureGuestNetworking } from './wiring.ts';

/**
 * Lists the running containers on a network. The list is empty while no engine answers, since stacks can be
 * deployed without one.
 */
function containersOn(request: DockerRequest, id: string) {
  const query = new URLSearchParams({ filters: JSON.stringify({ network: [id] }) });
  return queryFleetContainers({ ...withShortTimeout(request), query }).catch(() => []);
}

const nameOf = ({ Names }: { Names: string[] }): string => Names[0]?.slice(1) ?? '';

const inspect: DockerHandler = async (request) => {
  const network = await namedOverlayNetwork(request);
  if (!network) return passToEngine(request);
  const members = (await containersOn(request, network.Id)).map((container) => {
    const { EndpointID, MacAddress, IPAddress, IPPrefixLen } =
      new Map(networkEndpointsOf(container)).get(network.Name) ?? {};
    const IPv4Address = IPAddress ? `${IPAddress}/${IPPrefixLen}` : '';
    return [container.Id, { Name: nameOf(container), EndpointID, MacAddress, IPv4Address, IPv6Address: '' }];
  });
  return { body: { ...network, Containers: Object.fromEntries(members) } };
};

const remove: DockerHandler = async (request) => {
  const network = await namedOverlayNetwork(request);
  if (!network) return passToEngine(request);
  const members = network.Attachable ? await containersOn(request, network.Id) : [];
  const guests = members.filter(({ Labels }) => Labels?.[SERVICE_ID_LABEL] === undefined).map(nameOf);
  if (guests.length > 0)
    throw new DockerError(
      403,
      `network ${network.Name} has active endpoints: stop or disconnect ${guests.join(', ')}`,
    );
  await swarmCommand(request, { command: 'removeNetwork', name: network.Name });
  return { status: 204 };
};

/** A container gets a new network namespace with each start. */
const starting =
  (action: string): DockerHandler =>
  async (request) => {
    await proxyToOwningEngine('containers', action)(request);
    if (request.onlyHost === null || request.onlyHost === request.host.name)
      await configureGuestNetworking(request).catch(() => undefined);
  };

export const ATTACHABLE_ROUTES: DockerRoutes = {
  'POST /containers/create': forAdmins(handleContainerCreate),
  'POST /containers/*wanted/start': forAdmins(starting('/start')),
  'POST /containers/*wanted/restart': forAdmins(starting('/restart')),
  'GET /networks/:id': forReaders(inspect),
  'DELETE /networks/:id': forAdmins(remove),
  'POST /networks/:id/connect': forAdmins(connectToNetwork),
  'POST /networks/:id/disconnect': forAdmins(disconnectFromNetwork),
};
