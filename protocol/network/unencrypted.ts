/** Warns of an overlay network whose packets may cross the internet, since the tunnel does not encrypt them. */
import { blockWith, isPrivate } from '../addresses/range.ts';
import { addressOf, hostName, liveHosts } from '../membership/view.ts';
import type { State } from '../state.ts';
import { blockOf } from './lease.ts';

const NAMED = 3;

function isPublic(address: string): boolean {
  const first = blockWith(address);
  return first !== undefined && !isPrivate({ first, bits: 24 }) && !/^(?:127|169\.254)\./.test(address);
}

/** Null: no host of the overlay network has a public address, or there is no other host to talk to. */
export function unencryptedText(state: State): string | null {
  const hosts = liveHosts(state).filter((host) => blockOf(state, host) !== undefined);
  const exposed = hosts.flatMap((host) => {
    const address = addressOf(state, host)?.address ?? '';
    return isPublic(address) ? `${hostName(state, host)} at ${address}` : [];
  });
  if (hosts.length < 2 || exposed.length === 0) return null;
  const more = exposed.length > NAMED ? ` and ${exposed.length - NAMED} more` : '';
  const named = `${exposed.sort().slice(0, NAMED).join(', ')}${more}`;
  return `traffic between containers is not encrypted, and uses public addresses (${named}): connect the hosts by a private network or a VPN such as WireGuard, and give each agent that address with --advertise`;
}
