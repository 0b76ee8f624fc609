/**
 * In a mesh without a setting for encryption, hosts make handshakes while their traffic stays plain. Tells
 * which are missing (rule X11).
 */

import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { hostState, presentHosts } from '../../membership/verdict/view.ts';
import { blockLeasesOf, blockOfHost } from '../../model/leases.ts';
import { type LeaseBody, MAX_UNENCRYPTED_PEERS } from '../../rows/records/lease.ts';
import { isMeshEncryptionPending } from './encrypted.ts';

/**
 * Returns what this host's lease should say. An agent that has just started lists nobody, since the
 * firewall may have changed with a reboot.
 */
export function leaseHandshakes(state: State, own: LeaseBody | undefined): LeaseBody['handshakes'] {
  const { up } = state.network;
  const canEncrypt = state.config.network && (up ?? own)?.wireGuard;
  if (!canEncrypt || !isMeshEncryptionPending(state)) return undefined;
  const greeted = (up?.greeted ?? []).toSorted((a, b) => a - b).slice(0, MAX_UNENCRYPTED_PEERS);
  return { since: own?.handshakes?.since ?? state.wall, greeted };
}

/** Lists those of `others` whose handshake with a host is missing in one of the two leases. */
export function withoutHandshake(state: State, host: HostId, others: readonly HostId[]): HostId[] {
  const { of } = blockLeasesOf(state);
  const hasGreeted = (from: HostId, to: HostId): boolean =>
    of.get(from)?.handshakes?.greeted.includes(blockOfHost(state, to) ?? -1) === true;
  return others.filter((other) => other !== host && !(hasGreeted(host, other) && hasGreeted(other, host)));
}

/** True if encryption would cut no pair of hosts off. A host that is down counts against that. */
export function haveAllShakenHands(state: State): boolean {
  const members = presentHosts(state);
  const own = blockLeasesOf(state).of.get(state.self);
  if (!own?.settled || !own.wireGuard) return false;
  // A host with a new lease may only seem alone and without a setting, as after the loss of its store.
  if (members.length === 1) return own.since < state.wall - (state.now - state.membership.startedAt);
  return members.every(
    (host) => hostState(state, host) === 'alive' && withoutHandshake(state, host, members).length === 0,
  );
}
