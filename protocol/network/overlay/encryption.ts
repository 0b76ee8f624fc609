/**
 * Decides for each pair of hosts whether its packets go through WireGuard (rule X2). The leases alone tell
 * it, so a pair that has changed over stays so after restarts, and every host knows the state of every pair.
 */

import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { blockLeasesOf } from '../../model/leases.ts';
import type { LeaseBody, WireGuardEnd } from '../../rows/records/lease.ts';
import { allowsUnencrypted } from './plain-with.ts';

/** The use of WireGuard between this host and one other. */
export interface PeerEncryption {
  /** the peer's public key; null: it has none, so packets for it are dropped */
  key: string | null;
  /** true: this host sends only through WireGuard */
  sends: boolean;
  /** true while the peer may still send plain packets */
  takesPlain: boolean;
}

/**
 * `changing`: one of the two hosts may still send plain packets, or one has not yet turned encryption off.
 */
type PairEncryption = 'plain' | 'changing' | 'encrypted';

const encrypts = (lease: LeaseBody): boolean => lease.plainWith !== undefined;

/** Undefined: the host lacks WireGuard's programs or the overlay network. */
export const wireGuardOf = (state: State, host: HostId): WireGuardEnd | undefined =>
  blockLeasesOf(state).of.get(host)?.wireGuard;

/** Returns the state of any pair. A host without a lease allows plain packets. */
export function pairEncryption(state: State, one: HostId, other: HostId): PairEncryption {
  const [a, b] = [one, other].map((host) => blockLeasesOf(state).of.get(host));
  if (!a?.plainWith && !b?.plainWith) return 'plain';
  return !a || !b || allowsUnencrypted(a, b) || allowsUnencrypted(b, a) ? 'changing' : 'encrypted';
}

/** Returns how this host uses WireGuard with a peer. Undefined: not at all. */
export function encryptionWith(state: State, own: LeaseBody, theirs: LeaseBody): PeerEncryption | undefined {
  const shakesHands = own.handshakes !== undefined && theirs.handshakes !== undefined;
  if (!encrypts(own) && !encrypts(theirs) && !shakesHands) return undefined;
  const isGreeted = encrypts(own) && state.network.up?.greeted?.includes(theirs.block) === true;
  return {
    key: theirs.wireGuard?.key ?? null,
    sends: isGreeted || !allowsUnencrypted(own, theirs) || !allowsUnencrypted(theirs, own),
    takesPlain: allowsUnencrypted(own, theirs) || (encrypts(theirs) && allowsUnencrypted(theirs, own)),
  };
}

/** Between sites there is no changeover, and the setting does not count (rule X5). */
export const encryptionBetweenSites = (theirs: LeaseBody): PeerEncryption => ({
  key: theirs.wireGuard?.key ?? null,
  sends: true,
  takesPlain: false,
});
