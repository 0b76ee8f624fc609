/** The routes that make a swarm, join one and leave it. Join tokens are invites. */

import { isIP } from 'node:net';
import { networkInterfaces } from 'node:os';
import {
  type AddressRange,
  BLOCK_PREFIX_BITS,
  isPrivateRange,
  parseAddressRange,
  RANGE_PREFIX_LIMITS,
} from '../../../../protocol/base/addresses/range.ts';
import type { JoinResult } from '../../../../protocol/base/contract/api.ts';
import {
  flag,
  list,
  object,
  optional,
  ShapeError,
  text,
  type Validator,
} from '../../../../protocol/base/wire/shape.ts';
import { SWARM_INIT_BODY_KEYS, SWARM_JOIN_BODY_KEYS } from '../../../../protocol/views/swarm/api-keys.ts';
import { meshAddressRange } from '../../../../protocol/views/swarm/cluster.ts';
import { errorText } from '../../../base/system/error-text.ts';
import { VXLAN_PORT } from '../../../base/system/link-names.ts';
import {
  DockerError,
  type DockerReply,
  type DockerRequest,
  type DockerRoutes,
  forAdmins,
} from '../handler.ts';
import { queryFlag } from '../input.ts';
import { readSwarm, swarmCommand } from './core.ts';
import { readCheckedSwarmBody } from './input.ts';
import { availabilityShape } from './nodes.ts';
import {
  clusterSpecShape,
  NO_SUCH_SETTING_TEXT,
  onlyValueShape,
  storeSwarmSettings,
  swarmClusterInfo,
} from './settings.ts';

/**
 * Accepts an address of this host, which scripts for Swarm often pass. An address behind NAT needs
 * `shoal agent --advertise`.
 */
const ownAddress: Validator<string> = (value, path) => {
  const given = text()(value, path);
  const address = isIP(given) ? given : given.replace(/:\d+$/, '').replace(/^\[|\]$/g, '');
  const isOwn = Object.values(networkInterfaces())
    .flat()
    .some((one) => one?.address === address);
  if (isOwn || !isIP(address)) return given;
  throw new ShapeError(
    `${path}: this host does not have the address ${address}; omit it here, and pass it to \`shoal agent --advertise\` instead`,
  );
};

const addressPool: Validator<AddressRange | undefined> = (value, path) => {
  const pools = list(text())(value, path);
  const range = parseAddressRange(pools[0] ?? '');
  if (pools.length === 0 || (pools.length === 1 && range && isPrivateRange(range))) return range;
  throw new ShapeError(
    `${path}: use one private IPv4 range of /${RANGE_PREFIX_LIMITS.min} to /${RANGE_PREFIX_LIMITS.max}, such as 10.208.0.0/12`,
  );
};

const common = {
  // The port of Swarm's managers, which clients always send.
  ListenAddr: optional(text()),
  AdvertiseAddr: optional(ownAddress),
  DataPathAddr: optional(ownAddress),
  Availability: optional(availabilityShape),
};
const initBody = object({
  ...common,
  ForceNewCluster: optional(flag),
  DefaultAddrPool: optional(addressPool),
  DataPathPort: onlyValueShape(VXLAN_PORT),
  SubnetSize: onlyValueShape(BLOCK_PREFIX_BITS),
  Spec: optional(clusterSpecShape),
});
const joinBody = object({ ...common, JoinToken: text(65_536), RemoteAddrs: optional(list(text())) });

/** Returns the id of this host. */
async function enter(
  request: DockerRequest,
  become: () => Promise<JoinResult>,
  availability: ReturnType<typeof availabilityShape> = 'active',
): Promise<string> {
  if (request.host.member)
    throw new DockerError(
      503,
      'This node is already part of a swarm. Use "docker swarm leave" to leave this swarm and join another one.',
    );
  const { id } = await become();
  if (availability !== 'active')
    await swarmCommand(request, { command: 'setAvailability', host: id, availability }).catch((error) => {
      throw new DockerError(
        503,
        `this node has joined, but its availability is still active: ${errorText(error)}`,
      );
    });
  return id;
}

async function init(request: DockerRequest): Promise<DockerReply> {
  const { host } = request;
  const { ForceNewCluster, Availability, DefaultAddrPool, Spec } = await readCheckedSwarmBody(
    request,
    SWARM_INIT_BODY_KEYS,
    initBody,
    NO_SUCH_SETTING_TEXT,
  );
  // Swarm needs `ForceNewCluster` after it has lost its quorum. The mesh has no quorum, so nothing changes.
  if (ForceNewCluster && host.member) return { body: host.member.identity.host };
  const id = await enter(request, () => host.init(DefaultAddrPool), Availability);
  if (Spec) await storeSwarmSettings(request, Spec, swarmClusterInfo(request).Version.Index, []);
  if (DefaultAddrPool && !readSwarm(request, meshAddressRange))
    throw new DockerError(
      503,
      'this node has created a swarm, but has no overlay network for DefaultAddrPool: `shoal doctor` says why',
    );
  return { body: id };
}

async function join(request: DockerRequest): Promise<DockerReply> {
  const { JoinToken, Availability } = await readCheckedSwarmBody(
    request,
    SWARM_JOIN_BODY_KEYS,
    joinBody,
    NO_SUCH_SETTING_TEXT,
  );
  await enter(request, () => request.host.join(JoinToken), Availability);
  return {};
}

async function leave(request: DockerRequest): Promise<DockerReply> {
  if (!request.host.member) throw new DockerError(503, 'This node is not part of a swarm');
  await request.host.leave(false, () =>
    swarmCommand(request, { command: 'leave', force: queryFlag(request, 'force') }).catch((error) => {
      throw new DockerError(503, errorText(error).replace('shoal leave', 'docker swarm leave'));
    }),
  );
  return {};
}

export const MEMBERSHIP_ROUTES: DockerRoutes = {
  'POST /swarm/init': forAdmins(init),
  'POST /swarm/join': forAdmins(join),
  'POST /swarm/leave': forAdmins(leave),
};
