/** The routes that read and change the swarm itself: its settings and its join tokens. */

import { LABEL_PREFIX } from '../../../../protocol/base/formats/labels.ts';
import {
  type Check,
  integer,
  object,
  optional,
  ShapeError,
  text,
} from '../../../../protocol/base/wire/shape.ts';
import { isEnded } from '../../../../protocol/control/invites/records.ts';
import { labelsCheck } from '../../../../protocol/model/objects/types/shapes.ts';
import { labelGroup } from '../../../../protocol/rows/records/label.ts';
import { MAX_LABEL_LENGTH } from '../../../../protocol/rows/records/node.ts';
import { isOverwritten } from '../../../../protocol/rows/records/overwritten.ts';
import { MAX_NAME } from '../../../../protocol/rows/records/row.ts';
import type { Role } from '../../../../protocol/rows/trust/certificate.ts';
import { SWARM_KEYS } from '../../../../protocol/views/swarm/api-keys.ts';
import { type ClusterSpec, clusterLabels, swarmCluster } from '../../../../protocol/views/swarm/cluster.ts';
import { type Labels, STALE } from '../../../../protocol/views/swarm/objects.ts';
import { TUNNEL_PORT } from '../../../base/system/link-names.ts';
import type { Core } from '../../../loop/core.ts';
import type { Host } from '../../requests/host.ts';
import {
  DockerError,
  type DockerRequest,
  type DockerRoutes,
  forAdmins,
  forReaders,
  type Reply,
} from '../handler.ts';
import { flagOf } from '../input.ts';
import { look, order, refusal, swarmMember } from './core.ts';
import { checkedBody, versionIn } from './input.ts';

export const NO_SETTINGS = "a mesh has no such setting; `shoal agent --help` lists each host's settings";
const NOT_LOCKED = 'a mesh is never locked, so it has no unlock key';

/** Accepts only this value, so that any other value is refused with the name of its key. */
export const only =
  (usual: unknown): Check<unknown> =>
  (value) =>
    value === usual ? value : undefined;

/** Checks the labels before `swarm init` makes the mesh. Otherwise a wrong label would leave a mesh without its settings. */
const swarmLabels: Check<Labels> = (value, path) => {
  const labels = labelsCheck(value, path);
  for (const [key, label] of Object.entries(labels)) {
    if (key.startsWith(LABEL_PREFIX) || labelGroup(key).length > MAX_NAME)
      throw new ShapeError(
        `${path}.${key}: choose a shorter key, and one that does not begin with ${LABEL_PREFIX}`,
      );
    text(MAX_LABEL_LENGTH)(label, `${path}.${key}`);
  }
  return labels;
};

const count = optional(integer());

export const clusterSpec = object({
  Name: optional(text(253)),
  Labels: optional(swarmLabels),
  Orchestration: optional(object({ TaskHistoryRetentionLimit: optional(integer(-1)) })),
  Raft: optional(
    object({
      SnapshotInterval: count,
      KeepOldSnapshots: count,
      LogEntriesForSlowFollowers: count,
      ElectionTick: count,
      HeartbeatTick: count,
    }),
  ),
  // Libraries send Swarm's defaults without being asked. Other values would be promises that the mesh does not keep.
  Dispatcher: optional(object({ HeartbeatPeriod: only(5e9) })),
  CAConfig: optional(object({ NodeCertExpiry: only(90 * 24 * 3_600e9) })),
});

export const clusterOf = (request: DockerRequest) => ({
  ...look(request, swarmCluster),
  DataPathPort: TUNNEL_PORT,
});

export async function storeSettings(
  request: DockerRequest,
  spec: ClusterSpec,
  version: number,
  rotated: Role[],
): Promise<void> {
  const changed = await order<string[]>(request, {
    command: 'editCluster',
    labels: clusterLabels(spec),
    rotated,
    version,
  });
  if (look(request, (state) => isOverwritten(state, 'node', state.identity.mesh, changed)))
    throw refusal(STALE);
}

async function update(request: DockerRequest): Promise<Reply> {
  const spec = await checkedBody(request, SWARM_KEYS, clusterSpec, NO_SETTINGS);
  if (flagOf(request, 'rotateManagerUnlockKey')) throw new DockerError(400, NOT_LOCKED);
  await storeSettings(request, spec, versionIn(request, 'swarm'), [
    ...(flagOf(request, 'rotateWorkerToken') ? (['worker'] as const) : []),
    ...(flagOf(request, 'rotateManagerToken') ? (['operator'] as const) : []),
  ]);
  return {};
}

/**
 * Tools compare the tokens that they read, so the same token is returned for an hour. A token is valid for 24
 * hours.
 */
const TOKEN_MS = 60 * 60_000;
const tokens = new WeakMap<Core, Partial<Record<Role, { at: number } & ReturnType<Host['invite']>>>>();

async function joinToken(request: DockerRequest, role: Role): Promise<string> {
  const member = swarmMember(request);
  // Containers get no token: socket proxies allow every GET, and rotating a leaked token does not remove a host
  // that has joined.
  if (request.isMounted || request.caller.right !== 'admin') return '';
  const held = tokens.get(member)?.[role];
  const isFresh = held && Math.abs(Date.now() - held.at) < TOKEN_MS;
  if (isFresh && !look(request, (state) => isEnded(state, held.note))) return held.text;
  const made = { at: Date.now(), ...request.host.invite({ role }) };
  tokens.set(member, { ...tokens.get(member), [role]: made });
  // Reading the swarm must work with a full disk or a wrong clock too. Members judge a token without its record.
  await order(request, { command: 'recordInvite', invite: { ...made.note, isToken: true } }).catch(() => {});
  return made.text;
}

export const SETTINGS: DockerRoutes = {
  'GET /swarm': forReaders(async (request) => {
    const [Worker, Manager] = await Promise.all([
      joinToken(request, 'worker'),
      joinToken(request, 'operator'),
    ]);
    return { body: { ...clusterOf(request), JoinTokens: { Worker, Manager } } };
  }),
  'POST /swarm/update': forAdmins(update),
  'GET /swarm/unlockkey': forAdmins((request) => {
    swarmMember(request);
    return { body: { UnlockKey: '' } };
  }),
  'POST /swarm/unlock': forAdmins(() => {
    throw new DockerError(409, NOT_LOCKED);
  }),
};
