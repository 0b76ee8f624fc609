/** Finds the networks that have Docker's option `encrypted`. They may exist only while the mesh encrypts. */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { ENCRYPTED_NETWORKS_LABEL } from '../../base/formats/labels.ts';
import type { State } from '../../base/state.ts';
import { asksForEncryption } from '../../base/words/encryption.ts';
import { loadObjects } from '../../model/objects/store.ts';
import { networkType } from '../../model/objects/types/network.ts';
import { attachmentsOf } from '../../model/services/attachments.ts';
import { specWithDeferredAddresses } from '../../model/services/deferred.ts';

/** Lists the networks of a service that its compose file calls `encrypted`. */
export function encryptedNetworks(spec: ServiceSpec): string[] {
  const named = spec.Labels?.[ENCRYPTED_NETWORKS_LABEL]?.split(',') ?? [];
  return named.filter((name) => attachmentsOf(spec).some((one) => one.network === name));
}

export function networksToEncrypt(state: State): string[] {
  const declared = loadObjects(state, networkType).filter(({ value }) =>
    asksForEncryption(value?.options?.['encrypted']),
  );
  const specs = [...state.services.values()].flatMap((service) => [
    service.spec,
    specWithDeferredAddresses(service),
  ]);
  const named = specs.flatMap(encryptedNetworks);
  return [...new Set([...declared.map(({ name }) => name), ...named])].sort();
}
