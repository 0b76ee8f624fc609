/**
 * Shows the networks of the mesh as Docker's overlay networks: networks that operators created, and networks
 * that services name.
 */

import { rangeCidr } from '../../base/addresses/range.ts';
import type { NetworkInput } from '../../base/contract/backup.ts';
import type { Failure } from '../../base/contract/errors.ts';
import type { State } from '../../base/state.ts';
import { hlcOfStamp, hlcWall, type Millis } from '../../base/time.ts';
import { loadObjects } from '../../model/objects/store.ts';
import { networkType as declared } from '../../model/objects/types/network.ts';
import { attachableNetworksOf, attachmentsOf } from '../../model/services/attachments.ts';
import { activeNetworksOf } from '../../model/services/deferred.ts';
import { isOnMeshNetwork } from '../../model/services/options/network-mode.ts';
import type { Service } from '../../model/services/read.ts';
import { encryptedNetworks } from '../../network/overlay/needs-encryption.ts';
import { meshAddressRange } from './cluster.ts';
import { findSwarmObject, type Labels, swarmDateText, swarmIdFromName } from './objects.ts';

export interface SwarmNetwork {
  Name: string;
  Id: string;
  Created: string;
  Scope: string;
  Driver: string;
  IPAM: { Driver: string; Options: null; Config: { Subnet: string }[] };
  Internal: boolean;
  Attachable: boolean;
  Labels: Labels;
  Options: Labels;
}

const COMMON = {
  Scope: 'swarm',
  EnableIPv4: true,
  EnableIPv6: false,
  Ingress: false,
  ConfigFrom: { Network: '' },
  ConfigOnly: false,
  Containers: {},
};

/** Networks of each engine that services may name. */
export const BUILT_IN_NETWORKS = ['host', 'bridge'];

export const meshNetworksOf = (service: Service): string[] =>
  isOnMeshNetwork(service.spec) ? activeNetworksOf(service) : [];

export function swarmNetworks(state: State): SwarmNetwork[] {
  const found = new Map<string, SwarmNetwork>();
  const add = (network: Named, createdAt: Millis): void => {
    if (!found.has(network.name)) found.set(network.name, networkOf(state, network, createdAt));
  };
  for (const { id, value } of loadObjects(state, declared)) if (value) add(value, hlcWall(hlcOfStamp(id)));
  const attachable = new Set([...state.services.values()].flatMap(({ spec }) => attachableNetworksOf(spec)));
  const encrypted = new Set([...state.services.values()].flatMap(({ spec }) => encryptedNetworks(spec)));
  for (const service of [...state.services.values()].sort((a, b) => a.createdAt - b.createdAt))
    for (const name of meshNetworksOf(service)) {
      const isInternal = attachmentsOf(service.spec).some((one) => one.network === name && one.isInternal);
      const options: Labels = encrypted.has(name) ? { encrypted: '' } : {};
      add({ name, isInternal, isAttachable: attachable.has(name), options }, service.createdAt);
    }
  return [...found.values()];
}

type Named = Partial<NetworkInput> & { name: string };

function networkOf(state: State, network: Named, createdAt: Millis): SwarmNetwork {
  const { name, labels = {}, isInternal = false, isAttachable = false, options = {} } = network;
  const isBuiltIn = BUILT_IN_NETWORKS.includes(name);
  const range = !isBuiltIn && meshAddressRange(state);
  return {
    Name: name,
    Id: swarmIdFromName(state, 'network', name),
    Created: swarmDateText(createdAt),
    Driver: isBuiltIn ? name : 'overlay',
    IPAM: { Driver: 'default', Options: null, Config: range ? [{ Subnet: rangeCidr(range) }] : [] },
    Internal: isInternal,
    Attachable: isAttachable,
    Labels: labels,
    Options: options,
    ...COMMON,
  };
}

/** Finds a network that services can be on. */
export function findSwarmNetwork(state: State, wanted: string): SwarmNetwork | Failure {
  const all = [...swarmNetworks(state), ...BUILT_IN_NETWORKS.map((name) => networkOf(state, { name }, 0))];
  return findSwarmObject('network', wanted, all, ({ Id, Name }) => [Id, Name]);
}
