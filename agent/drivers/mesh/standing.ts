/** Answers the mesh's questions about peers from the core's rows, and looks for the hosts that this host has removed (rule T2). */

import type { ReadState, State } from '../../../protocol/base/state.ts';
import { removedTargets } from '../../../protocol/gossip/removed.ts';
import { isRevoked, restsOnRevoked } from '../../../protocol/membership/verdict/revoked.ts';
import { hostState, knownHosts } from '../../../protocol/membership/verdict/view.ts';
import { dialAddressOf } from '../../../protocol/membership/verdict/way.ts';
import { removedHosts } from '../../../protocol/rows/records/merge.ts';
import type { Certificate } from '../../../protocol/rows/trust/certificate.ts';
import { keyId } from '../../../protocol/rows/trust/crypto.ts';
import { everySeconds } from '../../base/system/periodic.ts';
import type { Standing } from './cutoff.ts';
import type { Mesh } from './mesh.ts';

const VISIT_EVERY_S = 15;

export function standingOf(state: State, chain: Certificate[]): Standing {
  // Most meshes have removed nobody, and each link is judged once a second.
  if (removedHosts(state.table).size === 0 && !state.table.kinds.has('revocation')) return 'member';
  if (chain[0] && isRevoked(state, keyId(chain[0].subject, state.crypto.hash))) return 'removed';
  return restsOnRevoked(state, chain) ? 'void' : 'member';
}

/** Dials removed hosts until the returned function is called. Two sides that have removed each other would otherwise never meet. */
export const keepVisitingRemoved = (mesh: Mesh, read: ReadState): (() => void) =>
  everySeconds(VISIT_EVERY_S, () => {
    for (const target of read(removedTargets)) mesh.visit(target);
  });

/** True if the heartbeats of a member with this address, or behind this router, arrive, here or at its observers. */
export const livesAt = (state: State, address: string): boolean =>
  knownHosts(state).some(
    (host) =>
      host !== state.self &&
      (dialAddressOf(state, host)?.address === address ||
        state.membership.peers.get(host)?.heardFrom?.address === address) &&
      ['alive', 'suspect', 'stalled'].includes(hostState(state, host)),
  );
