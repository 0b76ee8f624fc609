/** Warns of an overlay network whose packets may cross the internet, while encryption is off. */

import { isPublicIpv4 } from '../../base/formats/public-address.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { ENCRYPT_COMMAND } from '../../base/words/encryption.ts';
import { hostAddressOf, hostName, liveHosts } from '../../membership/verdict/view.ts';
import { blockOfHost } from '../../model/leases.ts';
import { isMeshEncryptionOn } from './encrypted.ts';

const NAMED = 3;

/**
 * Null: encryption is on, no host of the overlay network has a public address, or there is no other host to
 * talk to.
 */
export function unencryptedInternetWarning(state: State): string | null {
  const hosts = liveHosts(state).filter((host) => blockOfHost(state, host) !== undefined);
  const exposed = hosts.flatMap((host) => {
    const address = hostAddressOf(state, host)?.address ?? '';
    return isPublicIpv4(address) ? `${hostName(state, host)} at ${address}` : [];
  });
  if (isMeshEncryptionOn(state) || hosts.length < 2 || exposed.length === 0) return null;
  return `traffic between containers is not encrypted, and uses public addresses (${shortList(exposed.sort(), NAMED)}): run \`${ENCRYPT_COMMAND}\``;
}
