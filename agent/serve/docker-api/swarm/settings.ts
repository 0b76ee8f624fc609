/** The routes that read and change the swarm itself: its settings and its join tokens. */

import { LABEL_PREFIX } from '../../../../protocol/base/formats/labels.ts';
import {
  integer,
  object,
  optional,
  ShapeError,
  text,
  type Validator,
} from '../../../../protocol/base/wire/shape.ts';
import { isInviteRevoked } from '../../../../protocol/control/invites/records.ts';
import { labelsShape } from '../../../../protocol/model/objects/types/shapes.ts';
import { labelGroup } from '../../../../protocol/rows/records/label.ts';
import { MAX_LABEL_LENGTH } from '../../../../protocol/rows/records/node.ts';
import { isOwnEditOverwritten } from '../../../../protocol/rows/records/overwritten.ts';
import { MAX_ROW_NAME } from '../../../../protocol/rows/records/row.ts';
import type { HostRole } from '../../../../protocol/rows/trust/certificate.ts';
import { SWARM_BODY_KEYS } from '../../../../protocol/views/swarm/api-keys.ts';
import {
  clusterSpecToLabels,
  type SwarmClusterSpec,
  swarmCluster,
} from '../../../../protocol/views/swarm/cluster.ts';
import { type Labels, OUT_OF_SEQUENCE_FAILURE } from '../../../../protocol/views/swarm/objects.ts';
import { VXLAN_PORT } from '../../../base/system/link-names.ts';
import type { Core } from '../../../loop/core.ts';
import type { AgentHost } from '../../requests/host.ts';
import {
  DockerError,
  type DockerReply,
  type DockerRequest,
  type DockerRoutes,
  forAdmins,
  forReaders,
} from '../handler.ts';
import { queryFlag } from '../input.ts';
import { readSwarm, requireSwarmMember, swarmCommand, toSwarmError } from './core.ts';
import { objectVersionParam, readCheckedSwarmBody } from './input.ts';

export const NO_SUCH_SETTING_TEXT =
  "a mesh has no such setting; `shoal agent --help` lists each host's settings";
const NOT_LOCKED = 'a mesh is never locked, so it has no unlock key';

/** Accepts only this value, so that any other value is refused with the name of its key. */
export const onlyValueShape =
  (usual: unknown): Validator<unknown> =>
  (value) =>
    value === usual ? value : undefined;

/**
 * Checks the labels before `swarm init` makes the mesh. Otherwise a wrong label would leave a mesh without
 * its settings.
 */
const swarmLabels: Validator<Labels> = (value, path) => {
  const labels = labelsShape(value, path);
  for (const [key, label] of Object.entries(labels)) {
    if (key.startsWith(LABEL_PREFIX) || labelGroup(key).length > MAX_ROW_NAME)
      throw new ShapeError(
        `${path}.${key}: choose a shorter key, and one that does not begin with ${LABEL_PREFIX}`,
      );
    text(MAX_LABEL_LENGTH)(label, `${path}.${key}`);
  }
  return labels;
};

const count = optional(integer());

export const clusterSpecShape = object({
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
  // Libraries send Swarm's defaults without being asked. Other values would be promises that the mesh does
  // not keep.
  Dispatcher: optional(object({ HeartbeatPeriod: onlyValueShape(5e9) })),
  CAConfig: optional(object({ NodeCertExpiry: onlyValueShape(90 * 24 * 3_600e9) })),
});

export const swarmClusterInfo = (request: DockerRequest) => ({
  ...readSwarm(request, swarmCluster),
  DataPathPort: VXLAN_PORT,
});

export async function storeSwarmSettings(
  request: DockerRequest,
  spec: SwarmClusterSpec,
  version: number,
  rotated: HostRole[],
): Promise<void> {
  const changed = await swarmCommand<string[]>(request, {
    command: 'editCluster',
    labels: clusterSpecToLabels(spec),
    rotated,
    version,
  });
  if (readSwarm(request, (state) => isOwnEditOverwritten(state, 'node', state.identity.mesh, changed)))
    throw toSwarmError(OUT_OF_SEQUENCE_FAILURE);
}

async function update(request: DockerRequest): Promise<DockerReply> {
  const spec = await readCheckedSwarmBody(request, SWARM_BODY_KEYS, clusterSpecShape, NO_SUCH_SETTING_TEXT);
  if (queryFlag(request, 'rotateManagerUnlockKey')) throw new DockerError(400, NOT_LOCKED);
  await storeSwarmSettings(request, spec, objectVersionParam(request, 'swarm'), [
    ...(queryFlag(request, 'rotateWorkerToken') ? (['worker'] as const) : []),
    ...(queryFlag(request, 'rotateManagerToken') ? (['operator'] as const) : []),
  ]);
  return {};
}

/**
 * Tools compare the tokens that they read, so the same token is returned for an hour. A token is valid for 24
 * hours.
 */
const TOKEN_MS = 60 * 60_000;
const tokens = new WeakMap<
  Core,
  Partial<Record<HostRole, { at: number } & ReturnType<AgentHost['invite']>>>
>();

async function joinToken(request: DockerRequest, role: HostRole): Promise<string> {
  const member = requireSwarmMember(request);
  // Containers get no token: socket proxies allow every GET, and rotating a leaked token does not remove a
  // host that has joined.
  if (request.isMounted || request.caller.right !== 'admin') return '';
  const held = tokens.get(member)?.[role];
  const isFresh = held && Math.abs(Date.now() - held.at) < TOKEN_MS;
  if (isFresh && !readSwarm(request, (state) => isInviteRevoked(state, held.note))) return held.text;
  const made = { at: Date.now(), ...request.host.invite({ role }) };
  tokens.set(member, { ...tokens.get(member), [role]: made });
  // Reading the swarm must work with a full disk or a wrong clock too. Members judge a token without its
  // record.
  await swarmCommand(request, { command: 'recordInvite', invite: { ...made.note, isToken: true } }).catch(
    () => {},
  );
  return made.text;
}

export const SWARM_SETTINGS_ROUTES: DockerRoutes = {
  'GET /swarm': forReaders(async (request) => {
    const [Worker, Manager] = await Promise.all([
      joinToken(request, 'worker'),
      joinToken(request, 'operator'),
    ]);
    return { body: { ...swarmClusterInfo(request), JoinTokens: { Worker, Manager } } };
  }),
  'POST /swarm/update': forAdmins(update),
  'GET /swarm/unlockkey': forAdmins((request) => {
    requireSwarmMember(request);
    return { body: { UnlockKey: '' } };
  }),
  'POST /swarm/unlock': forAdmins(() => {
    throw new DockerError(409, NOT_LOCKED);
  }),
};
