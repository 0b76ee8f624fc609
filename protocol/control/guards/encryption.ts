/** Finds networks that ask for encryption while the mesh cannot give it. */

import type { Failure } from '../../base/contract/errors.ts';
import { failure } from '../../base/failures/errors.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { describeMixedEncryption } from '../../base/words/encryption.ts';
import { encryptedNetworks, networksToEncrypt } from '../../network/overlay/needs-encryption.ts';
import { encryptionInfo, unmetEncryptionText } from '../../views/queries/encryption.ts';
import type { ChangeGuard } from './change.ts';

export const encryptionGuard: ChangeGuard = (state, { services }) =>
  services.flatMap(({ spec }) => {
    const refusal = refuseUnencrypted(state, encryptedNetworks(spec));
    return refusal ? { ...refusal, service: spec.Name } : [];
  });

/**
 * Refuses networks with the option `encrypted` unless their traffic would really be encrypted. Only a new
 * network also needs every pair of hosts to encrypt already.
 */
export function refuseUnencrypted(state: State, networks: readonly string[]): Failure | null {
  if (networks.length === 0) return null;
  const unmet = unmetEncryptionText(state, networks);
  if (unmet !== null) return failure('NOT_ALLOWED', `${unmet} first`);
  const present = networksToEncrypt(state);
  const added = networks.filter((name) => !present.includes(name));
  const info = encryptionInfo(state);
  if (added.length === 0 || info.pairs.every(({ isAway }) => isAway)) return null;
  return failure(
    'BUSY',
    `the option \`encrypted\` of ${shortList(added)} cannot be guaranteed, since ${describeMixedEncryption(info)}`,
  );
}
