/** The mesh as a swarm. Its specification is empty, since it has no Raft, dispatcher or certificate authority to set. */
import { BLOCK_BITS, rangeText } from '../addresses/range.ts';
import { leasesOf } from '../network/lease.ts';
import type { State } from '../state.ts';
import { decodeChain } from '../trust/certificate.ts';
import { type SwarmObject, swarmObject } from './objects.ts';

interface SwarmCluster extends SwarmObject {
  Spec: object;
  TLSInfo: object;
  RootRotationInProgress: boolean;
  DefaultAddrPool: string[] | null;
  SubnetSize: number;
}

/** The history limit is 1, since each host keeps one ended container of a slot (rule C19). */
export const CLUSTER_SPEC = {
  Name: 'default',
  Labels: {},
  Orchestration: { TaskHistoryRetentionLimit: 1 },
  Raft: {},
  Dispatcher: {},
  CAConfig: {},
  TaskDefaults: {},
  EncryptionConfig: { AutoLockManagers: false },
};

export function swarmCluster(state: State): SwarmCluster {
  const { mesh, chain } = state.identity;
  const { range } = leasesOf(state);
  return {
    ...swarmObject(mesh, 1, decodeChain(chain).at(-1)?.notBefore ?? 0),
    Spec: CLUSTER_SPEC,
    TLSInfo: {},
    RootRotationInProgress: false,
    DefaultAddrPool: range && [rangeText(range)],
    SubnetSize: BLOCK_BITS,
  };
}
