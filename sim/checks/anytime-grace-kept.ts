import type { HostId } from '../../protocol/base/identity.ts';
import type { State } from '../../protocol/base/state.ts';
import type { PeerState } from '../../protocol/membership/verdict/state.ts';
import { hostState, knownHosts } from '../../protocol/membership/verdict/view.ts';
import { type Check, remembering } from './check.ts';
import { begun } from './truth.ts';

/** Virtual times are fractions, so a sum may differ slightly from the exact value. */
const ROUNDED_MS = 1;

interface Seen {
  opened: Set<HostId>;
  known: number;
}

const recall = remembering(() => new WeakMap<State, Seen>());

/**
 * The slots of a failed host open only after the grace, and after the long one if most of the mesh fails at
 * once.
 */
export const graceKept: Check = {
  name: 'slots of a failed host open after its grace',
  when: 'anytime',
  source: 'rule C8',
  look: (mesh, memory) =>
    begun(mesh).flatMap(({ host, state }) => {
      const before = recall(memory).get(state) ?? { opened: new Set(), known: 0 };
      const failed = [...state.membership.peers].filter(([, peer]) => peer.state === 'failed');
      const opened = failed.filter(([, peer]) => state.now >= peer.opensAt);
      const known = knownHosts(state).length;
      recall(memory).set(state, { opened: new Set(opened.map(([id]) => id)), known });
      // A host that was removed since the last look still counted as a member when the grace was judged.
      const removed = Math.max(0, before.known - known);
      return opened
        .filter(
          ([id, peer]) =>
            !before.opened.has(id) &&
            isEarly(
              state,
              peer,
              failed.map(([, other]) => other),
              removed,
            ),
        )
        .map(([id]) => `${host.name} opens the slots of ${mesh.net.hosts.get(id)?.name ?? id} too soon`);
    }),
};

function isEarly(state: State, peer: PeerState, failed: PeerState[], removed: number): boolean {
  const { graceMs, massGraceMs, massWindowMs } = state.config.tunables;
  if (state.now - peer.stateSince < graceMs - ROUNDED_MS) return true;
  // Leave out hosts that failed only after these slots had opened.
  const before = failed.filter((other) => other.stateSince < peer.stateSince + graceMs);
  const newest = Math.max(...before.map((other) => other.stateSince));
  const together = before.filter((other) => newest - other.stateSince <= massWindowMs).length;
  // A host that left after the grace still counted as a member when the grace was judged.
  const hasLeft = (id: HostId): boolean =>
    hostState(state, id) === 'left' &&
    (state.membership.peers.get(id)?.stateSince ?? 0) <= peer.stateSince + graceMs;
  const members = knownHosts(state).filter((id) => !hasLeft(id)).length + removed;
  return together * 2 > members && state.now - newest < massGraceMs - ROUNDED_MS;
}
