/** Finds the networks that have Docker's option `encrypted`. They may exist only while the mesh encrypts. */

import type { ServiceSpec } from '../contract/spec.ts';
import { list } from '../objects/store.ts';
import { network } from '../objects/types/network.ts';
import { attachmentsOf } from '../services/attachments.ts';
import { asksForEncryption } from '../shared/encryption.ts';
import { ENCRYPTED_LABEL } from '../shared/labels.ts';
import type { State } from '../state.ts';

/** Lists the networks of a service that its compose file calls `encrypted`. */
export function encryptedOf(spec: ServiceSpec): string[] {
  const named = spec.Labels?.[ENCRYPTED_LABEL]?.split(',') ?? [];
  return named.filter((name) => attachmentsOf(spec).some((one) => one.network === name));
}

export function networksNeedingEncryption(state: State): string[] {
  const declared = list(state, network).filter(({ value }) =>
    asksForEncryption(value?.options?.['encrypted']),
  );
  const named = [...state.services.values()].flatMap(({ spec }) => encryptedOf(spec));
  return [...new Set([...declared.map(({ name }) => name), ...named])].sort();
}
