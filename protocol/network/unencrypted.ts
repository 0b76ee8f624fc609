/** Warns of an overlay network whose packets may cross the internet, while encryption is off. */

import { addressOf, hostName, liveHosts } from '../membership/view.ts';
import { blockOf } from '../services/leases.ts';
import { ENCRYPT_COMMAND } from '../shared/encryption.ts';
import { fewOf } from '../shared/few-of.ts';
import { isPublic } from '../shared/public-address.ts';
import type { State } from '../state.ts';
import { isEncrypted } from './encrypted.ts';

const NAMED = 3;

/** Null: encryption is on, no host of the overlay network has a public address, or there is no other host to talk to. */
export function unencryptedText(state: State): string | null {
  const hosts = liveHosts(state).filter((host) => blockOf(state, host) !== undefined);
  const exposed = hosts.flatMap((host) => {
    const address = addressOf(state, host)?.address ?? '';
    return isPublic(address) ? `${hostName(state, host)} at ${address}` : [];
  });
  if (isEncrypted(state) || hosts.length < 2 || exposed.length === 0) return null;
  return `traffic between containers is not encrypted, and uses public addresses (${fewOf(exposed.sort(), NAMED)}): run \`${ENCRYPT_COMMAND}\``;
}
