/**
 * The routes of `docker network`. Overlay networks belong to the mesh, and all other networks to the engine.
 */

import { rangeCidr } from '../../../../protocol/base/addresses/range.ts';
import {
  dictionary,
  flag,
  list as listOf,
  object,
  oneOf,
  optional,
  text,
} from '../../../../protocol/base/wire/shape.ts';
import { blockLeasesOf } from '../../../../protocol/model/leases.ts';
import { labelsShape } from '../../../../protocol/model/objects/types/shapes.ts';
import { isFailure } from '../../../../protocol/model/services/find.ts';
import { NETWORK_BODY_KEYS } from '../../../../protocol/views/swarm/api-keys.ts';
import { meshAddressRange } from '../../../../protocol/views/swarm/cluster.ts';
import { isNetworkOverwritten } from '../../../../protocol/views/swarm/lost-edits.ts';
import {
  BUILT_IN_NETWORKS,
  findSwarmNetwork,
  meshNetworksOf,
  type SwarmNetwork,
  swarmNetworks,
} from '../../../../protocol/views/swarm/networks.ts';
import { swarmIdFromName } from '../../../../protocol/views/swarm/objects.ts';
import { VXLAN_OVERHEAD } from '../../../base/system/link-names.ts';
import { askEngine, passToEngine } from '../engine.ts';
import {
  DockerError,
  type DockerReply,
  type DockerRequest,
  type DockerRoutes,
  forAdmins,
  forReaders,
} from '../handler.ts';
import { dockerFiltersOf, matchesLabelFilter } from '../input.ts';
import { withShortTimeout } from '../system.ts';
import { orSwarmError, readSwarm, swarmCommand } from './core.ts';
import {
  COMMON_FILTERS,
  idParam,
  matchesExact,
  matchesPrefix,
  readCheckedSwarmBody,
  readSwarmBody,
} from './input.ts';
import { allServices } from './services.ts';

async function list(request: DockerRequest): Promise<DockerReply | undefined> {
  if (!request.host.member) return passToEngine(request);
  const filters = dockerFiltersOf(request, [...COMMON_FILTERS, 'driver', 'scope', 'type', 'dangling']);
  const used = new Set(allServices(request).flatMap(meshNetworksOf));
  const own = readSwarm(request, swarmNetworks).filter(
    ({ Id, Name, Driver, Scope, Labels }) =>
      matchesPrefix(Id, filters.id) &&
      // Names match in any part. Scripts ask for a whole name by `^NAME$`.
      (filters.name?.some((part) => `^${Name}$`.includes(part)) ?? true) &&
      matchesLabelFilter(Labels, filters.label) &&
      matchesExact(Driver, filters.driver) &&
      matchesExact(Scope, filters.scope) &&
      matchesExact('custom', filters.type) &&
      (filters.dangling?.some((word) => ['1', 'true'].includes(word) !== used.has(Name)) ?? true),
  );
  return {
    body: [
      ...(matchesExact('local', filters.scope) ? await localNetworks(request, request.query) : []),
      ...own,
    ],
  };
}

/**
 * Lists the engine's networks. The list is empty while the engine is down, since stacks can be deployed
 * without the engine.
 */
const localNetworks = (request: DockerRequest, query = new URLSearchParams()): Promise<SwarmNetwork[]> =>
  askEngine<SwarmNetwork[]>(withShortTimeout(request), `/networks?${query}`).catch((error) => {
    if (error instanceof DockerError && error.status === 400) throw error;
    return [];
  });

/**
 * Finds the overlay network that the path names. A network name on the engine takes precedence over an id
 * prefix.
 */
export async function namedOverlayNetwork(request: DockerRequest): Promise<SwarmNetwork | undefined> {
  const wanted = idParam(request);
  const scope = request.query.get('scope');
  const found = request.host.member?.loop.read((state) => findSwarmNetwork(state, wanted));
  if (!found || scope === 'local') return undefined;
  if (scope === 'swarm') return orSwarmError(found);
  if (isFailure(found) || BUILT_IN_NETWORKS.includes(wanted)) return undefined;
  return found.Name === wanted || found.Id === wanted || !(await isEngineNetwork(request, wanted))
    ? found
    : undefined;
}

export const isEngineNetwork = async (request: DockerRequest, name: string): Promise<boolean> =>
  (await localNetworks(request)).some(({ Name }) => Name === name);

const networkSpec = object({
  Name: text(),
  Driver: optional(oneOf('overlay')),
  Scope: optional(oneOf('swarm')),
  Labels: optional(labelsShape),
  Internal: optional(flag),
  Attachable: optional(flag),
  IPAM: optional(
    object({
      Driver: optional(oneOf('default')),
      Config: optional(listOf(object({ Subnet: optional(text()) }))),
    }),
  ),
  Options: optional(dictionary(text())),
  EnableIPv4: optional(flag),
  CheckDuplicate: optional(flag),
});

const ONE_KIND = 'all networks of the mesh share one IPv4 range (`shoal agent --network-range`)';

/** Refuses any subnet except the mesh's own range, which a client may have read and sent back. */
function checkSubnets(request: DockerRequest, pools: { Subnet?: string | undefined }[]): void {
  const range = readSwarm(request, meshAddressRange);
  const own = range && rangeCidr(range);
  const other = pools.find(({ Subnet = own }) => Subnet !== own);
  if (other)
    throw new DockerError(
      400,
      `IPAM.Config: subnet ${other.Subnet} is not supported: omit it, since all networks share the range of the mesh (${own ?? 'it has none'})`,
    );
}

const MTU_OPTION = 'com.docker.network.driver.mtu';

/**
 * Checks the option for the MTU. Containers have one interface for all networks, so a network cannot have its
 * own.
 */
function mtuWarning(request: DockerRequest, given: string | undefined): string {
  if (given === undefined) return '';
  if (!/^\d{1,5}$/.test(given))
    throw new DockerError(400, `Options.${MTU_OPTION}: expected a number of bytes, such as 1400`);
  const mtu = readSwarm(request, (state) =>
    Math.max(0, ...[...blockLeasesOf(state).of.values()].map((lease) => lease.mtu - VXLAN_OVERHEAD)),
  );
  return Number(given) === 0 || mtu <= Number(given)
    ? ''
    : `the MTU ${given} has no effect: containers get the MTU of their host's network, minus ${VXLAN_OVERHEAD} (now up to ${mtu})`;
}

async function create(request: DockerRequest): Promise<DockerReply | undefined> {
  const { Driver, Scope, Options, EnableIPv4 } = await readSwarmBody(request, NETWORK_BODY_KEYS);
  if (Driver !== 'overlay' && Scope !== 'swarm') return passToEngine(request);
  // Refuse these options here: their values may be empty or false and still have a meaning.
  const others = Object.keys(Object(Options)).filter((key) => key !== MTU_OPTION && key !== 'encrypted');
  const [unapplied] = EnableIPv4 === false ? ['EnableIPv4=false'] : others.map((key) => `Options.${key}`);
  if (unapplied) throw new DockerError(400, `${unapplied} is not supported: ${ONE_KIND}`);
  const {
    Name: name,
    Labels = {},
    Internal = false,
    Attachable = false,
    IPAM,
    Options: given,
  } = await readCheckedSwarmBody(request, NETWORK_BODY_KEYS, networkSpec, ONE_KIND);
  // `--opt encrypted` sends an empty value, which the checked body may leave out.
  const { encrypted } = Object(Options);
  const options = { ...given, ...(typeof encrypted === 'string' && { encrypted }) };
  const Warning = mtuWarning(request, given?.[MTU_OPTION]);
  checkSubnets(request, IPAM?.Config ?? []);
  const taken = new DockerError(409, `network with name ${name} already exists`);
  if (await isEngineNetwork(request, name)) throw taken;
  const network = {
    name,
    labels: Labels,
    isInternal: Internal,
    isAttachable: Attachable,
    ...(Object.keys(options).length > 0 && { options }),
  };
  await swarmCommand(request, { command: 'createNetwork', network });
  if (readSwarm(request, (state) => isNetworkOverwritten(state, network))) throw taken;
  const Id = readSwarm(request, (state) => swarmIdFromName(state, 'network', name));
  return { status: 201, body: { Id, Warning } };
}

export const NETWORK_ROUTES: DockerRoutes = {
  'GET /networks': forReaders(list),
  'POST /networks/create': forAdmins(create),
};
