/** The mesh as a swarm. Each of its settings is an object of the type `mesh-setting`. */

import { type AddressRange, BLOCK_PREFIX_BITS, rangeCidr } from '../../base/addresses/range.ts';
import { LABEL_PREFIX, NODE_NAME_LABEL } from '../../base/formats/labels.ts';
import type { State } from '../../base/state.ts';
import { blockLeasesOf } from '../../model/leases.ts';
import { loadObjects } from '../../model/objects/store.ts';
import { swarmSettingType } from '../../model/objects/types/mesh-setting.ts';
import { decodeChain } from '../../rows/trust/certificate.ts';
import { swarmNodeMeta } from './nodes.ts';
import type { Labels, SwarmObject } from './objects.ts';

/**
 * Swarm's tuning numbers for parts that the mesh does not have, with Swarm's defaults. They have no effect on
 * services, but are stored and shown: tools compare what they read with what they wrote.
 */
const IDLE = {
  Orchestration: { TaskHistoryRetentionLimit: 5 },
  Raft: {
    SnapshotInterval: 10_000,
    KeepOldSnapshots: 0,
    LogEntriesForSlowFollowers: 500,
    ElectionTick: 10,
    HeartbeatTick: 1,
  },
};
type Part = keyof typeof IDLE;
const PARTS = Object.keys(IDLE) as Part[];

export interface SwarmClusterSpec
  extends Partial<Record<Part, Record<string, number | undefined> | undefined>> {
  Name?: string | undefined;
  Labels?: Labels | undefined;
}

interface SwarmCluster extends SwarmObject {
  Spec: SwarmClusterSpec;
  TLSInfo: object;
  RootRotationInProgress: boolean;
  DefaultAddrPool: string[] | null;
  SubnetSize: number;
}

const DEFAULT_NAME = 'default';
const ABSENT = {
  Dispatcher: {},
  CAConfig: {},
  TaskDefaults: {},
  EncryptionConfig: { AutoLockManagers: false },
};

/** The addresses of containers. A new mesh has its first lease only after some seconds. */
export const meshAddressRange = (state: State): AddressRange | null =>
  blockLeasesOf(state).range ?? state.config.network?.range ?? null;

export const meshSettingLabels = (state: State): Labels =>
  Object.fromEntries(
    loadObjects(state, swarmSettingType).flatMap(({ name, value }) =>
      value === null ? [] : [[name, value]],
    ),
  );

export function swarmCluster(state: State): SwarmCluster {
  const { mesh, chain } = state.identity;
  const range = meshAddressRange(state);
  return {
    ...swarmNodeMeta(state, mesh, decodeChain(chain).at(-1)?.notBefore ?? 0),
    Spec: { ...specOf(meshSettingLabels(state)), ...ABSENT },
    TLSInfo: {},
    RootRotationInProgress: false,
    DefaultAddrPool: range && [rangeCidr(range)],
    SubnetSize: BLOCK_PREFIX_BITS,
  };
}

const numbersIn = (part: Part) =>
  Object.entries(IDLE[part]).map(([key, usual]) => ({ key, usual, label: `${LABEL_PREFIX}${part}.${key}` }));

function specOf(labels: Labels): SwarmClusterSpec {
  const numbers = (part: Part): Record<string, number> =>
    Object.fromEntries(
      numbersIn(part).map(({ key, usual, label }) => {
        const stored = Number(labels[label]);
        return [key, Number.isSafeInteger(stored) ? stored : usual];
      }),
    );
  return {
    Name: labels[NODE_NAME_LABEL] ?? DEFAULT_NAME,
    Labels: Object.fromEntries(Object.entries(labels).filter(([key]) => !key.startsWith(LABEL_PREFIX))),
    Orchestration: numbers('Orchestration'),
    Raft: numbers('Raft'),
  };
}

/** The labels that stand for a specification. Defaults need none. */
export function clusterSpecToLabels(spec: SwarmClusterSpec): Labels {
  const { Name = DEFAULT_NAME, Labels } = spec;
  const numbers = PARTS.flatMap((part) =>
    numbersIn(part).flatMap(({ key, usual, label }) => {
      // Clients in Go send zero for a number of Raft that they do not set.
      const given = part === 'Raft' ? spec[part]?.[key] || usual : (spec[part]?.[key] ?? usual);
      return given === usual ? [] : [[label, String(given)]];
    }),
  );
  return {
    ...Labels,
    ...(Name !== DEFAULT_NAME && { [NODE_NAME_LABEL]: Name }),
    ...Object.fromEntries(numbers),
  };
}

/** Names the numbers that operators have set, and that have no effect. */
export function noOpSwarmSettings(state: State): string[] {
  const labels = meshSettingLabels(state);
  return PARTS.flatMap((part) => numbersIn(part).flatMap(({ key, label }) => (label in labels ? key : [])));
}
