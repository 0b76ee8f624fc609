/** The routes of `docker swarm`. Join tokens are invites. */

import { isIP } from 'node:net';
import { networkInterfaces } from 'node:os';
import { BLOCK_BITS } from '../../../protocol/addresses/range.ts';
import type { Membership } from '../../../protocol/contract/api.ts';
import { CLUSTER_SPEC, swarmCluster } from '../../../protocol/swarm/cluster.ts';
import { STALE } from '../../../protocol/swarm/objects.ts';
import { type Check, flag, list, object, optional, ShapeError, text } from '../../../protocol/wire/shape.ts';
import { textOf } from '../../error-text.ts';
import type { Member } from '../../member.ts';
import { DockerError, type DockerRequest, type DockerRoutes, type Reply } from '../handler.ts';
import { flagOf } from '../input.ts';
import { look, order, refusal, swarmMember } from './core.ts';
import { checkedBody, versionIn } from './input.ts';
import { availabilityCheck } from './nodes.ts';

const NO_SETTINGS = 'a mesh has no such setting; `shoal agent --help` lists those of a host';

/** Reads only these values, so that any other is refused by its name. */
const only =
  (...values: unknown[]): Check<unknown> =>
  (value) =>
    values.find((one) => one === value);

/** The values of the mesh, and Swarm's defaults, which libraries send without being asked. */
const clusterSpec = object({
  Name: only(CLUSTER_SPEC.Name),
  Orchestration: optional(
    object({ TaskHistoryRetentionLimit: only(CLUSTER_SPEC.Orchestration.TaskHistoryRetentionLimit, 5) }),
  ),
  Raft: optional(
    object({
      SnapshotInterval: only(10_000),
      LogEntriesForSlowFollowers: only(500),
      ElectionTick: only(10),
      HeartbeatTick: only(1),
    }),
  ),
  Dispatcher: optional(object({ HeartbeatPeriod: only(5e9) })),
  CAConfig: optional(object({ NodeCertExpiry: only(90 * 24 * 3_600e9) })),
});

/** Scripts for Swarm name an address of their host, which the agent has found by itself. One behind a router needs its flag. */
const ownAddress: Check<string> = (value, path) => {
  const given = text()(value, path);
  const address = isIP(given) ? given : given.replace(/:\d+$/, '').replace(/^\[|\]$/g, '');
  const isOwn = Object.values(networkInterfaces())
    .flat()
    .some((one) => one?.address === address);
  if (isOwn || !isIP(address)) return given;
  throw new ShapeError(
    `${path}: this host has no address ${address}; leave it out, and give it to \`shoal agent --advertise\``,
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
  const { ForceNewCluster, Availability } = await checkedBody(request, initBody, NO_SETTINGS);
  // Swarm needs this to go on without its quorum. The mesh goes on anyway.
  if (ForceNewCluster && host.member) return { body: host.member.identity.host };
  return { body: await enter(request, () => host.init(), Availability) };
}

async function join(request: DockerRequest): Promise<Reply> {
  const { JoinToken, Availability } = await checkedBody(request, joinBody, NO_SETTINGS);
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

async function update(request: DockerRequest): Promise<Reply> {
  await checkedBody(request, clusterSpec, NO_SETTINGS);
  if (versionIn(request, 'swarm') !== look(request, swarmCluster).Version.Index) throw refusal(STALE);
  if (flagOf(request, 'rotateManagerUnlockKey')) throw new DockerError(400, NOT_LOCKED);
  if (flagOf(request, 'rotateWorkerToken') || flagOf(request, 'rotateManagerToken'))
    throw new DockerError(
      400,
      'join tokens cannot be rotated: each ends after 24 hours, and `shoal invite --expires` makes shorter ones',
    );
  return {};
}

const NOT_LOCKED = 'a mesh is never locked, so it has no unlock key';

/** Tools compare what they read, so tokens stay the same for an hour of their 24. */
const TOKENS_MS = 60 * 60_000;
const tokens = new WeakMap<Member, { at: number; both: object }>();

function joinTokens(request: DockerRequest): object {
  const { host } = request;
  const member = swarmMember(request);
  // A token cannot be taken back, and proxies of the socket let every GET pass.
  if (request.isMounted) return { Worker: '', Manager: '' };
  const held = tokens.get(member);
  if (held && Math.abs(Date.now() - held.at) < TOKENS_MS) return held.both;
  const both = { Worker: host.invite({ role: 'worker' }), Manager: host.invite({ role: 'operator' }) };
  tokens.set(member, { at: Date.now(), both });
  return both;
}

export const MEMBERSHIP: DockerRoutes = {
  'GET /swarm': (request) => ({ body: { ...look(request, swarmCluster), JoinTokens: joinTokens(request) } }),
  'POST /swarm/init': init,
  'POST /swarm/join': join,
  'POST /swarm/leave': leave,
  'POST /swarm/update': update,
  'GET /swarm/unlockkey': (request) => {
    swarmMember(request);
    return { body: { UnlockKey: '' } };
  },
  'POST /swarm/unlock': () => {
    throw new DockerError(409, NOT_LOCKED);
  },
};
