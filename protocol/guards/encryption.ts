/** Finds networks that ask for encryption while the mesh cannot give it. */

import type { Failure } from '../contract/errors.ts';
import { encryptedOf, networksNeedingEncryption } from '../network/needs-encryption.ts';
import { encryptionInfo, unmetText } from '../queries/encryption.ts';
import { mixedText } from '../shared/encryption.ts';
import { failure } from '../shared/errors.ts';
import { fewOf } from '../shared/few-of.ts';
import type { State } from '../state.ts';
import type { Guard } from './change.ts';

export const encryptedNetworks: Guard = (state, { services }) =>
  services.flatMap(({ spec }) => {
    const refusal = refuseUnencrypted(state, encryptedOf(spec));
    return refusal ? { ...refusal, service: spec.Name } : [];
  });

/** Refuses networks with the option `encrypted` unless their traffic would be. Those that exist already wait for no pair. */
export function refuseUnencrypted(state: State, networks: readonly string[]): Failure | null {
  if (networks.length === 0) return null;
  const unmet = unmetText(state, networks);
  if (unmet !== null) return failure('NOT_ALLOWED', `${unmet} first`);
  const present = networksNeedingEncryption(state);
  const added = networks.filter((name) => !present.includes(name));
  const info = encryptionInfo(state);
  if (added.length === 0 || info.pairs.every(({ isAway }) => isAway)) return null;
  return failure(
    'BUSY',
    `the option \`encrypted\` of ${fewOf(added)} would not hold, since ${mixedText(info)}`,
  );
}
