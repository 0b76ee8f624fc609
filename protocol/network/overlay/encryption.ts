/**
 * Decides for each pair of hosts whether its packets go through WireGuard (rule X2). The leases alone tell it, so a pair that has changed over
 * stays so after restarts, and every host knows the state of every pair.
 */

import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { leasesOf } from '../../model/leases.ts';
import type { LeaseBody, WireGuardEnd } from '../../rows/records/lease.ts';
import { allowsPlain } from './plain-with.ts';

/** The use of WireGuard between this host and one other. */
export interface Encryption {
  /** the peer's public key; null: it has none, so packets for it are dropped */
  key: string | null;
  /** true: this host sends only through WireGuard */
  sends: boolean;
  /** true while the peer may still send plain packets */
  takesPlain: boolean;
}

/** `changing`: one of the two hosts may still send plain packets, or one has not yet turned encryption off. */
type PairEncryption = 'plain' | 'changing' | 'encrypted';

const encrypts = (lease: LeaseBody): boolean => lease.plainWith !== undefined;

/** Undefined: the host lacks WireGuard's programs or the overlay network. */
export const wireGuardOf = (state: State, host: HostId): WireGuardEnd | undefined =>
  leasesOf(state).of.get(host)?.wireGuard;

/** Returns the state of any pair. A host without a lease allows plain packets. */
export function pairEncryption(state: State, one: HostId, other: HostId): PairEncryption {
  const [a, b] = [one, other].map((host) => leasesOf(state).of.get(host));
  if (!a?.plainWith && !b?.plainWith) return 'plain';
  return !a || !b || allowsPlain(a, b) || allowsPlain(b, a) ? 'changing' : 'encrypted';
}

/** Returns how this host uses WireGuard with a peer. Undefined: not at all. */
export function encryptionWith(state: State, own: LeaseBody, theirs: LeaseBody): Encryption | undefined {
  if (!encrypts(own) && !encrypts(theirs)) return undefined;
  const isGreeted = encrypts(own) && state.network.up?.greeted?.includes(theirs.block) === true;
  return {
    key: theirs.wireGuard?.key ?? null,
    sends: isGreeted || !allowsPlain(own, theirs) || !allowsPlain(theirs, own),
    takesPlain: allowsPlain(own, theirs) || (encrypts(theirs) && allowsPlain(theirs, own)),
  };
}

/** Between sites there is no changeover, and the setting does not count (rule X5). */
export const encryptionBetweenSites = (theirs: LeaseBody): Encryption => ({
  key: theirs.wireGuard?.key ?? null,
  sends: true,
  takesPlain: false,
});
