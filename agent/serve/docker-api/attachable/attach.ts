/**
 * Puts plain containers on attachable networks: `docker run --network`, `docker network connect` and
 * `disconnect` (rule A4). Such a container, which is not a task, is called a guest.
 */

import { isIP } from 'node:net';
import { addressInBlock, ipBlockOf } from '../../../../protocol/base/addresses/range.ts';
import { SERVICE_NAME_LABEL } from '../../../../protocol/base/formats/labels.ts';
import type { GuestContainerChange } from '../../../../protocol/control/commands/services/guests.ts';
import { leasedBlocks } from '../../../../protocol/model/leases.ts';
import { isLoopback } from '../../../../protocol/model/services/options/dns.ts';
import { namesMaskedFromDocker } from '../../../../protocol/network/dns/reserved-names.ts';
import { guestAt } from '../../../../protocol/network/overlay/guests.ts';
import { secondaryResolver } from '../../../../protocol/network/overlay/spare-resolver.ts';
import { type SwarmNetwork, swarmNetworks } from '../../../../protocol/views/swarm/networks.ts';
import { oneLineOf } from '../../../base/system/error-text.ts';
import { DUMMY_LINK_TARGET } from '../../../drivers/engine/docker/create.ts';
import { parseJsonLossless, passToEngine, sendToEngine } from '../engine.ts';
import { locateEngineObject } from '../fleet/locate.ts';
import { assignedMeshAddress, bridgeEndpoint, type NetworkEndpoint } from '../fleet/networks.ts';
import { DockerError, type DockerHandler, type DockerRequest } from '../handler.ts';
import { readJsonBody } from '../input.ts';
import { readSwarm, swarmCommand } from '../swarm/core.ts';
import { isEngineNetwork, namedOverlayNetwork } from '../swarm/networks.ts';
import { inGuestQueue, inspectLocalContainer, localEngineCaller } from './own-engine.ts';
import { configureGuestNetworking, resetGuestDns } from './wiring.ts';

const SHORT_ID = 12;

const textsIn = (value: unknown): string[] =>
  Array.isArray(value) ? value.filter((item) => typeof item === 'string' && item !== '') : [];

function checkAttachable(
  { Name, Attachable }: SwarmNetwork,
  endpoint: NetworkEndpoint | null | undefined,
): void {
  if (!Attachable)
    throw new DockerError(
      403,
      `network ${Name} is not manually attachable: create it with --attachable, or write attachable: true in its compose file`,
    );
  if (endpoint?.IPAMConfig?.IPv4Address)
    throw new DockerError(400, `network ${Name}: the host chooses the address, so omit --ip and use names`);
}

/** Only a host's own agent gives out the addresses of its block. */
function checkOwnHost({ host, onlyHost }: DockerRequest, at = onlyHost ?? host.name): void {
  if (at !== host.name)
    throw new DockerError(
      400,
      `the container is on ${at}, so only that host can connect it to or disconnect it from an overlay network: run the command on ${at}`,
    );
}

type Settings = Omit<NonNullable<GuestContainerChange['guest']>, 'isEnclosed'>;

/** Creates, changes or removes a guest. Returns its address once the neighbours know it. */
async function setGuest(
  request: DockerRequest,
  address: string | null,
  settings: Settings | null,
): Promise<string> {
  const internal = readSwarm(request, swarmNetworks).flatMap(({ Name, Internal }) => (Internal ? Name : []));
  const guest = settings && {
    networks: [...new Set(settings.networks)],
    names: [...new Set(settings.names)],
    resolvers: settings.resolvers,
    isEnclosed: settings.networks.every((name) => internal.includes(name)),
  };
  return (await swarmCommand<{ address: string }>(request, { command: 'setGuest', address, guest })).address;
}

/**
 * Describes a guest's endpoint on the host's bridge. Aliases stay out of it, since the engine would answer
 * them to containers of all networks. `dns`: empty if this host runs no DNS for containers.
 */
const placeAt = (request: DockerRequest, address: string) =>
  readSwarm(request, (state) => {
    const Links = namesMaskedFromDocker(state, { stack: null }).map((name) => `${DUMMY_LINK_TARGET}:${name}`);
    const own = addressInBlock(ipBlockOf(address) ?? 0, 1);
    const GwPriority = guestAt(state, address)?.isEnclosed ? -1 : 1;
    return {
      bridge: state.network.up?.name ?? '',
      endpoint: { IPAMConfig: { IPv4Address: address }, Links, GwPriority },
      dns: state.config.containerDns.length > 0 ? [own, ...secondaryResolver(state)] : [],
    };
  });

/**
 * Finds the overlay networks among the names and ids of a create call. A network of the engine with the same
 * name takes precedence.
 */
async function overlaysAmong(request: DockerRequest, wanted: unknown[]): Promise<Map<string, SwarmNetwork>> {
  const all = request.host.member?.loop.read(swarmNetworks) ?? [];
  const found = new Map<string, SwarmNetwork>();
  // For an engine, `default` means its own bridge network.
  for (const word of new Set(textsIn(wanted).filter((one) => one !== 'default'))) {
    const named = all.find(
      ({ Id, Name }) => Name === word || (word.length >= SHORT_ID && Id.startsWith(word)),
    );
    if (named && !(await isEngineNetwork(request, word))) found.set(word, named);
  }
  return found;
}

/** Leaves out the mesh's own resolvers, which a tool may have copied from a former container. */
function resolversIn(request: DockerRequest, given: unknown): string[] {
  const blocks = readSwarm(request, leasedBlocks);
  return textsIn(given).filter(
    (one) => isIP(one) && !isLoopback(one) && !blocks.includes(ipBlockOf(one) ?? -1),
  );
}

export const handleContainerCreate: DockerHandler = async (request) => {
  const { HostConfig: given, NetworkingConfig } = Object(await readJsonBody(request));
  const endpoints: Record<string, NetworkEndpoint | null> = Object(NetworkingConfig?.EndpointsConfig);
  const overlays = await overlaysAmong(request, [given?.NetworkMode, ...Object.keys(endpoints)]);
  if (overlays.size === 0) return passToEngine(request);
  for (const [word, network] of overlays) checkAttachable(network, endpoints[word]);
  checkOwnHost(request);
  const aliases = [...overlays.keys()].flatMap((word) => textsIn(endpoints[word]?.Aliases));
  const settings = {
    networks: [...overlays.values()].map(({ Name }) => Name),
    names: textsIn([request.query.get('name')?.replace(/^\//, ''), ...aliases]),
    resolvers: resolversIn(request, given?.Dns),
  };
  const body = await withAddress(request, settings, ({ bridge, endpoint, dns }) => {
    const whole = parseJsonLossless(String(request.bytes));
    const NetworkMode = overlays.has(given?.NetworkMode) ? bridge : given?.NetworkMode;
    const HostConfig = { ...whole.HostConfig, NetworkMode, ...(dns.length > 0 && { Dns: dns }) };
    const others = Object.entries(endpoints).filter(([word]) => !overlays.has(word));
    return createOn(request, { ...whole, HostConfig }, NetworkMode, [...others, [bridge, endpoint]]);
  });
  return { status: 201, body };
};

/** Gives `attach` the place of a new guest, and frees the address if that fails. */
const withAddress = <T>(
  request: DockerRequest,
  settings: Settings,
  attach: (place: ReturnType<typeof placeAt>) => Promise<T>,
): Promise<T> =>
  inGuestQueue(async () => {
    const address = await setGuest(request, null, settings);
    try {
      return await attach(placeAt(request, address));
    } catch (error) {
      // After a timeout the container may exist. `keep.ts` frees the address if it does not.
      if (error instanceof DockerError && error.status !== 502) await setGuest(request, address, null);
      throw error;
    }
  });

/** Engines before Docker 25 take one network in the create call, so the others are connected afterwards. */
async function createOn(
  request: DockerRequest,
  body: object,
  first: string,
  endpoints: [string, unknown][],
): Promise<object> {
  const EndpointsConfig = Object.fromEntries(endpoints.filter(([name]) => name === first));
  const made = await sendToEngine<{ Id: string }>(
    localEngineCaller(request),
    'POST',
    `/containers/create?${request.query}`,
    {
      ...body,
      NetworkingConfig: { EndpointsConfig },
    },
  );
  try {
    for (const [network, EndpointConfig] of endpoints)
      if (network !== first)
        await tellNetwork(request, network, 'connect', { Container: made.Id, EndpointConfig });
    return made;
  } catch (error) {
    await sendToEngine(localEngineCaller(request), 'DELETE', `/containers/${made.Id}?v=1`);
    throw error;
  }
}

const tellNetwork = (
  request: DockerRequest,
  network: string,
  action: string,
  body: object,
): Promise<unknown> =>
  sendToEngine(
    localEngineCaller(request),
    'POST',
    `/networks/${encodeURIComponent(network)}/${action}`,
    body,
  );

/** Finds the container that the body names, and its guest if it is one. */
async function subjectOf(request: DockerRequest) {
  const { Container } = Object(await readJsonBody(request));
  if (typeof Container !== 'string' || Container === '')
    throw new DockerError(400, 'Container: expected the name or id of a container');
  const { host, name } = await locateEngineObject(request, 'containers', Container);
  checkOwnHost(request, host.name);
  const container = await inspectLocalContainer(request, name);
  const service = container.Config?.Labels?.[SERVICE_NAME_LABEL];
  if (service !== undefined)
    throw new DockerError(
      403,
      `${name} is a task of ${service}: change its networks with \`docker service update --network-add\` or \`--network-rm\``,
    );
  const { guest } = readSwarm(request, (state) => ({
    guest: guestAt(state, assignedMeshAddress(container)),
  }));
  return { container, guest, name: container.Name.slice(1) };
}

export const connectToNetwork: DockerHandler = async (request) => {
  const network = await namedOverlayNetwork(request);
  if (!network) return passToEngine(request);
  const { EndpointConfig } = Object(await readJsonBody(request));
  checkAttachable(network, EndpointConfig);
  const aliases = textsIn(EndpointConfig?.Aliases);
  const { container, guest, name } = await subjectOf(request);
  if (guest?.networks.includes(network.Name))
    throw new DockerError(403, `endpoint with name ${name} already exists in network ${network.Name}`);
  const networks = [...(guest?.networks ?? []), network.Name];
  const names = [name, ...(guest?.names ?? []), ...aliases];
  if (guest) await inGuestQueue(() => setGuest(request, guest.address, { ...guest, networks, names }));
  else
    await withAddress(request, { networks, names, resolvers: [] }, ({ bridge, endpoint }) =>
      tellNetwork(request, bridge, 'connect', { Container: container.Id, EndpointConfig: endpoint }),
    );
  await configureGuestNetworking(request, container.Id).catch((error) => {
    throw new DockerError(
      500,
      `${name} is on ${network.Name}, but may be missing its routes and DNS names: ${oneLineOf(error)}`,
    );
  });
  return {};
};

export const disconnectFromNetwork: DockerHandler = async (request) => {
  const network = await namedOverlayNetwork(request);
  if (!network) return passToEngine(request);
  const { container, guest, name } = await subjectOf(request);
  if (!guest?.networks.includes(network.Name))
    throw new DockerError(403, `container ${name} is not connected to network ${network.Name}`);
  const networks = guest.networks.filter((one) => one !== network.Name);
  await inGuestQueue(async () => {
    if (networks.length === 0) {
      await tellNetwork(request, bridgeEndpoint(container)?.[0] ?? '', 'disconnect', {
        Container: container.Id,
      });
      await resetGuestDns(container);
    }
    await setGuest(request, guest.address, networks.length > 0 ? { ...guest, networks } : null);
  });
  return {};
};
