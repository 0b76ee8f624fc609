/**
 * Answers the mesh's questions about peers from the core's rows, and looks for the hosts that this host has
 * removed (rule T2).
 */

import type { State, StateReader } from '../../../protocol/base/state.ts';
import { removedHostsToDial } from '../../../protocol/gossip/removed.ts';
import { dialAddressOf } from '../../../protocol/membership/verdict/reachability.ts';
import { isChainVoid, isRevoked } from '../../../protocol/membership/verdict/revoked.ts';
import { hostState, knownHosts } from '../../../protocol/membership/verdict/view.ts';
import { removedHosts } from '../../../protocol/rows/records/merge.ts';
import type { MeshCertificate } from '../../../protocol/rows/trust/certificate.ts';
import { keyId } from '../../../protocol/rows/trust/crypto.ts';
import { everySeconds } from '../../base/system/periodic.ts';
import type { MembershipStatus } from './cutoff.ts';
import type { MeshTransport } from './mesh.ts';

const VISIT_EVERY_S = 15;

export function membershipOfChain(state: State, chain: MeshCertificate[]): MembershipStatus {
  // Most meshes have removed nobody, and each link is judged once a second.
  if (removedHosts(state.table).size === 0 && !state.table.kinds.has('revocation')) return 'member';
  if (chain[0] && isRevoked(state, keyId(chain[0].subject, state.crypto.hash))) return 'removed';
  return isChainVoid(state, chain) ? 'void' : 'member';
}

/**
 * Dials removed hosts until the returned function is called. Two sides that have removed each other would
 * otherwise never meet.
 */
export const keepDiallingRemovedHosts = (mesh: MeshTransport, read: StateReader): (() => void) =>
  everySeconds(VISIT_EVERY_S, () => {
    for (const target of read(removedHostsToDial)) mesh.visit(target);
  });

/**
 * True if the heartbeats of a member with this address, or behind this router, arrive, here or at its
 * observers.
 */
export const isMemberAliveAt = (state: State, address: string): boolean =>
  knownHosts(state).some(
    (host) =>
      host !== state.self &&
      (dialAddressOf(state, host)?.address === address ||
        state.membership.peers.get(host)?.heardFrom?.address === address) &&
      ['alive', 'suspect', 'stalled'].includes(hostState(state, host)),
  );
