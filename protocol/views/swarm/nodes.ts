/** Hosts as nodes of a swarm. */
import type { HostState } from '../../base/contract/api.ts';
import { NODE_NAME_LABEL, NODE_ROLE_LABEL } from '../../base/formats/labels.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { hlcWall, type Millis } from '../../base/time.ts';
import { demotedKeyWarning, isDemotedOperator } from '../../membership/verdict/demoted.ts';
import { isEngineGone } from '../../membership/verdict/endpoints.ts';
import {
  availabilityOf,
  displayedAddress,
  hostBody,
  hostName,
  hostState,
  knownHosts,
  labelsOf,
  liveHosts,
} from '../../membership/verdict/view.ts';
import { certificateChain, isWorker } from '../../rows/records/member.ts';
import type { Availability } from '../../rows/records/node.ts';
import { entriesOf } from '../../rows/records/table.ts';
import { decodeChain } from '../../rows/trust/certificate.ts';
import { type Labels, type SwarmObject, swarmObjectMeta } from './objects.ts';

export interface NodeSpec {
  Name?: string | undefined;
  Labels: Labels;
  Role: 'manager' | 'worker';
  Availability: Availability;
}

export interface SwarmNode extends SwarmObject {
  Spec: NodeSpec;
  Description: {
    Hostname: string;
    Platform: { Architecture: string; OS: string };
    Resources: { NanoCPUs: number; MemoryBytes: number };
    Engine: { EngineVersion: string; Labels: Labels; Plugins: { Type: string; Name: string }[] };
  };
  Status: { State: string; Message?: string; Addr: string };
  ManagerStatus?: { Leader: boolean; Reachability: string; Addr: string };
}

/**
 * Clients count no task of a node that is `down`. A host without its agent still serves, so it is only
 * `disconnected`.
 */
const STATES: Record<HostState, string> = {
  alive: 'ready',
  suspect: 'ready',
  unknown: 'unknown',
  stalled: 'disconnected',
  'agent-down': 'disconnected',
  failed: 'down',
  left: 'down',
};

export const swarmRoleOf = (state: State, host: HostId): NodeSpec['Role'] =>
  isWorker(state.table, host) || labelsOf(state, host)[NODE_ROLE_LABEL] === 'worker' ? 'worker' : 'manager';

const writtenAt = ({ table }: State, host: HostId): Millis[] =>
  entriesOf(table, 'node', host).map(({ row }) => hlcWall(row.hlc));

/**
 * The sum of the times of all settings. Unlike the latest time it also grows when an older row arrives after
 * a partition.
 */
export const nodeVersion = (state: State, host: HostId): number =>
  Math.min(
    Number.MAX_SAFE_INTEGER,
    writtenAt(state, host).reduce((sum, at) => sum + at, 1),
  );

export const swarmNodeMeta = (state: State, id: string, createdAt: Millis): SwarmObject =>
  swarmObjectMeta(id, nodeVersion(state, id), createdAt, Math.max(createdAt, ...writtenAt(state, id)));

/**
 * The mesh has no leader. Scripts that are to run on one host look for one, so the first live manager is
 * shown as such.
 */
export function swarmNodes(state: State): SwarmNode[] {
  const leader = liveHosts(state).find((host) => swarmRoleOf(state, host) === 'manager');
  return knownHosts(state).map((host) => nodeOf(state, host, host === leader));
}

function nodeOf(state: State, host: HostId, Leader: boolean): SwarmNode {
  const { [NODE_ROLE_LABEL]: _role, [NODE_NAME_LABEL]: Name, ...Labels } = labelsOf(state, host);
  const { address = '', port = 0 } = displayedAddress(state, host) ?? {};
  const chain = certificateChain(state.table, host);
  const joinedAt = (chain && decodeChain(chain)[0]?.notBefore) ?? 0;
  const verdict = hostState(state, host);
  const Role = swarmRoleOf(state, host);
  const fault = verdict === 'alive' ? isEngineGone(state, host) && 'its engine does not answer' : verdict;
  // Docker's clients show nothing of the answer to a demotion, but `docker node inspect` shows this message.
  const Message = fault || (isDemotedOperator(state, host) && demotedKeyWarning(state, host, 'the node'));
  const Reachability = STATES[verdict] === 'ready' ? 'reachable' : 'unreachable';
  const Addr = `${address.includes(':') ? `[${address}]` : address}:${port}`;
  return {
    ...swarmNodeMeta(state, host, joinedAt),
    Spec: { Name, Labels, Role, Availability: availabilityOf(state, host) },
    Description: descriptionOf(state, host),
    Status: { State: STATES[verdict], ...(Message && { Message }), Addr: address },
    ...(Role === 'manager' && verdict !== 'left' && { ManagerStatus: { Leader, Reachability, Addr } }),
  };
}

function descriptionOf(state: State, host: HostId): SwarmNode['Description'] {
  const {
    arch = '',
    os = '',
    nanoCpus = 0,
    memoryBytes = 0,
    engineVersion = '',
    engineLabels = {},
  } = hostBody(state, host) ?? {};
  return {
    Hostname: hostName(state, host),
    Platform: { Architecture: arch, OS: os },
    Resources: { NanoCPUs: nanoCpus, MemoryBytes: memoryBytes },
    // Hosts do not tell each other their plugins. Every host has these two.
    Engine: {
      EngineVersion: engineVersion,
      Labels: engineLabels,
      Plugins: [
        { Type: 'Network', Name: 'overlay' },
        { Type: 'Volume', Name: 'local' },
      ],
    },
  };
}
