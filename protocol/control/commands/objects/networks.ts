/** Creates and removes networks. */

import type { NetworkInput } from '../../../base/contract/backup.ts';
import type { Failure } from '../../../base/contract/errors.ts';
import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { failure } from '../../../base/failures/errors.ts';
import { ATTACHABLE_NETWORKS_LABEL } from '../../../base/formats/labels.ts';
import type { State } from '../../../base/state.ts';
import { asksForEncryption } from '../../../base/words/encryption.ts';
import { emitEvent } from '../../../membership/verdict/mesh-event.ts';
import { deleteObject, loadObject, saveObject } from '../../../model/objects/store.ts';
import { networkType } from '../../../model/objects/types/network.ts';
import { attachableNetworksOf } from '../../../model/services/attachments.ts';
import { BUILT_IN_NETWORKS, meshNetworksOf } from '../../../views/swarm/networks.ts';
import { inUseFailure, swarmNotFoundFailure } from '../../../views/swarm/objects.ts';
import { refuseUnencrypted } from '../../guards/encryption.ts';

/** Services may be on the network already, as when `docker stack deploy` follows `shoal deploy`. */
export function createMeshNetwork(state: State, wanted: NetworkInput): Failure | null {
  const { name } = wanted;
  if (!networkType.names.pattern.test(name))
    return failure('BAD_REQUEST', `network name '${name}': ${networkType.names.advice}`);
  if ([...BUILT_IN_NETWORKS, 'none'].includes(name) || loadObject(state, networkType, name))
    return failure('NAME_TAKEN', `network with name ${name} already exists`);
  const asking = asksForEncryption(wanted.options?.['encrypted']) ? [name] : [];
  const refusal = refuseUnencrypted(state, asking) ?? saveObject(state, networkType, name, wanted);
  if (refusal) return refusal;
  emitEvent(state, { kind: 'network.created', detail: name, host: null, by: state.self });
  return null;
}

/**
 * Removes the networks that an operator has created from the service's label of attachable networks. Such a
 * network has that setting itself (rule A2).
 */
export function withoutRedundantAttachable(state: State, spec: ServiceSpec): ServiceSpec {
  const { [ATTACHABLE_NETWORKS_LABEL]: given, ...others } = spec.Labels ?? {};
  if (given === undefined) return spec;
  const rest = attachableNetworksOf(spec).filter((name) => !loadObject(state, networkType, name));
  return {
    ...spec,
    Labels: rest.length > 0 ? { ...others, [ATTACHABLE_NETWORKS_LABEL]: rest.join() } : others,
  };
}

export function removeMeshNetwork(state: State, name: string): Failure | null {
  const users = [...state.services.values()].filter((service) => meshNetworksOf(service).includes(name));
  if (users.length > 0) return inUseFailure('network', name, users.map((service) => service.name).sort());
  if (!deleteObject(state, networkType, name)) return swarmNotFoundFailure('network', name);
  emitEvent(state, { kind: 'network.removed', detail: name, host: null, by: state.self });
  return null;
}
