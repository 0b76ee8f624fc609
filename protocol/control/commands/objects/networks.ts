/** Creates and removes networks. */

import type { NetworkInput } from '../../../base/contract/backup.ts';
import type { Failure } from '../../../base/contract/errors.ts';
import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { failure } from '../../../base/failures/errors.ts';
import { ATTACHABLE_LABEL } from '../../../base/formats/labels.ts';
import type { State } from '../../../base/state.ts';
import { asksForEncryption } from '../../../base/words/encryption.ts';
import { happened } from '../../../membership/verdict/happened.ts';
import { put, read, remove } from '../../../model/objects/store.ts';
import { network } from '../../../model/objects/types/network.ts';
import { attachableOf } from '../../../model/services/attachments.ts';
import { BUILT_IN, meshNetworksOf } from '../../../views/swarm/networks.ts';
import { inUse, missing } from '../../../views/swarm/objects.ts';
import { refuseUnencrypted } from '../../guards/encryption.ts';

/** Services may be on the network already, as when `docker stack deploy` follows `shoal deploy`. */
export function createNetwork(state: State, wanted: NetworkInput): Failure | null {
  const { name } = wanted;
  if (!network.names.pattern.test(name))
    return failure('BAD_REQUEST', `network name '${name}': ${network.names.advice}`);
  if ([...BUILT_IN, 'none'].includes(name) || read(state, network, name))
    return failure('NAME_TAKEN', `network with name ${name} already exists`);
  const asking = asksForEncryption(wanted.options?.['encrypted']) ? [name] : [];
  const refusal = refuseUnencrypted(state, asking) ?? put(state, network, name, wanted);
  if (refusal) return refusal;
  happened(state, { kind: 'network.created', detail: name, host: null, by: state.self });
  return null;
}

/** Removes the networks that an operator has created from the service's label of attachable networks. Such a network has that setting itself (rule A2). */
export function withoutDeclared(state: State, spec: ServiceSpec): ServiceSpec {
  const { [ATTACHABLE_LABEL]: given, ...others } = spec.Labels ?? {};
  if (given === undefined) return spec;
  const rest = attachableOf(spec).filter((name) => !read(state, network, name));
  return { ...spec, Labels: rest.length > 0 ? { ...others, [ATTACHABLE_LABEL]: rest.join() } : others };
}

export function removeNetwork(state: State, name: string): Failure | null {
  const users = [...state.services.values()].filter((service) => meshNetworksOf(service).includes(name));
  if (users.length > 0) return inUse('network', name, users.map((service) => service.name).sort());
  if (!remove(state, network, name)) return missing('network', name);
  happened(state, { kind: 'network.removed', detail: name, host: null, by: state.self });
  return null;
}
