/** The routes that make a swarm, join one and leave it. Join tokens are invites. */

import { isIP } from 'node:net';
import { networkInterfaces } from 'node:os';
import {
  BLOCK_BITS,
  isPrivate,
  parseRange,
  RANGE_BITS,
  type Range,
} from '../../../../protocol/base/addresses/range.ts';
import type { Membership } from '../../../../protocol/base/contract/api.ts';
import {
  type Check,
  flag,
  list,
  object,
  optional,
  ShapeError,
  text,
} from '../../../../protocol/base/wire/shape.ts';
import { INIT_KEYS, JOIN_KEYS } from '../../../../protocol/views/swarm/api-keys.ts';
import { meshRange } from '../../../../protocol/views/swarm/cluster.ts';
import { textOf } from '../../../base/system/error-text.ts';
import { TUNNEL_PORT } from '../../../base/system/link-names.ts';
import { DockerError, type DockerRequest, type DockerRoutes, forAdmins, type Reply } from '../handler.ts';
import { flagOf } from '../input.ts';
import { look, order } from './core.ts';
import { checkedBody } from './input.ts';
import { availabilityCheck } from './nodes.ts';
import { clusterOf, clusterSpec, NO_SETTINGS, only, storeSettings } from './settings.ts';

/** Accepts an address of this host, which scripts for Swarm often pass. An address behind NAT needs `shoal agent --advertise`. */
const ownAddress: Check<string> = (value, path) => {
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

const addressPool: Check<Range | undefined> = (value, path) => {
  const pools = list(text())(value, path);
  const range = parseRange(pools[0] ?? '');
  if (pools.length === 0 || (pools.length === 1 && range && isPrivate(range))) return range;
  throw new ShapeError(
    `${path}: use one private IPv4 range of /${RANGE_BITS.min} to /${RANGE_BITS.max}, such as 10.208.0.0/12`,
  );
};

const common = {
  // The port of Swarm's managers, which clients always send.
  ListenAddr: optional(text()),
  AdvertiseAddr: optional(ownAddress),
  DataPathAddr: optional(ownAddress),
  Availability: optional(availabilityCheck),
};
const initBody = object({
  ...common,
  ForceNewCluster: optional(flag),
  DefaultAddrPool: optional(addressPool),
  DataPathPort: only(TUNNEL_PORT),
  SubnetSize: only(BLOCK_BITS),
  Spec: optional(clusterSpec),
});
const joinBody = object({ ...common, JoinToken: text(65_536), RemoteAddrs: optional(list(text())) });

/** Returns the id of this host. */
async function enter(
  request: DockerRequest,
  become: () => Promise<Membership>,
  availability: ReturnType<typeof availabilityCheck> = 'active',
): Promise<string> {
  if (request.host.member)
    throw new DockerError(
      503,
      'This node is already part of a swarm. Use "docker swarm leave" to leave this swarm and join another one.',
    );
  const { id } = await become();
  if (availability !== 'active')
    await order(request, { command: 'setAvailability', host: id, availability }).catch((error) => {
      throw new DockerError(
        503,
        `this node has joined, but its availability is still active: ${textOf(error)}`,
      );
    });
  return id;
}

async function init(request: DockerRequest): Promise<Reply> {
  const { host } = request;
  const { ForceNewCluster, Availability, DefaultAddrPool, Spec } = await checkedBody(
    request,
    INIT_KEYS,
    initBody,
    NO_SETTINGS,
  );
  // Swarm needs `ForceNewCluster` after it has lost its quorum. The mesh has no quorum, so nothing changes.
  if (ForceNewCluster && host.member) return { body: host.member.identity.host };
  const id = await enter(request, () => host.init(DefaultAddrPool), Availability);
  if (Spec) await storeSettings(request, Spec, clusterOf(request).Version.Index, []);
  if (DefaultAddrPool && !look(request, meshRange))
    throw new DockerError(
      503,
      'this node has created a swarm, but has no overlay network for DefaultAddrPool: `shoal doctor` says why',
    );
  return { body: id };
}

async function join(request: DockerRequest): Promise<Reply> {
  const { JoinToken, Availability } = await checkedBody(request, JOIN_KEYS, joinBody, NO_SETTINGS);
  await enter(request, () => request.host.join(JoinToken), Availability);
  return {};
}

async function leave(request: DockerRequest): Promise<Reply> {
  if (!request.host.member) throw new DockerError(503, 'This node is not part of a swarm');
  await request.host.leave(false, () =>
    order(request, { command: 'leave', force: flagOf(request, 'force') }).catch((error) => {
      throw new DockerError(503, textOf(error).replace('shoal leave', 'docker swarm leave'));
    }),
  );
  return {};
}

export const MEMBERSHIP: DockerRoutes = {
  'POST /swarm/init': forAdmins(init),
  'POST /swarm/join': forAdmins(join),
  'POST /swarm/leave': forAdmins(leave),
};
