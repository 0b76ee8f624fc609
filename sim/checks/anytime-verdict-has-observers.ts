import type { HostId } from '../../protocol/base/identity.ts';
import type { State } from '../../protocol/base/state.ts';
import type { Millis } from '../../protocol/base/time.ts';
import { currentObservers } from '../../protocol/membership/verdict/observers.ts';
import type { PeerState } from '../../protocol/membership/verdict/state.ts';
import { votersOn, votesNeeded } from '../../protocol/membership/verdict/verdict.ts';
import { hostBody, hostState } from '../../protocol/membership/verdict/view.ts';
import { entriesOf } from '../../protocol/rows/records/table.ts';
import type { Host } from '../machine/host.ts';
import type { Mesh } from '../mesh/mesh.ts';
import { type Check, type Memory, remembering } from './check.ts';
import { isCutFromMost, sidesOf } from './steady.ts';
import { begun } from './truth.ts';

const failedBefore = remembering(() => new WeakMap<State, Set<HostId>>());
/**
 * By core: the time of its last step, and at how many looks each host was failed against an observer's
 * objection.
 */
const defendedBefore = remembering(() => new WeakMap<State, { at: Millis; looks: Map<HostId, number> }>());
/** After a heal the objection of an observer arrives before the observer itself is heard. */
const HEARD_WITHIN_LOOKS = 2;

/**
 * One of several observers cannot fail a host at once, and not at all while another observer hears that host.
 */
export const verdictHasObservers: Check = {
  name: 'one observer of several cannot fail a host',
  when: 'anytime',
  source: 'rules V2, V14',
  look: (mesh, memory) => {
    const sides = sidesOf(mesh, memory);
    return begun(mesh).flatMap(({ host, state }) => {
      const before = defendedBefore(memory).get(state);
      // A host judges again only in its next turn, which a slow disk may delay for seconds.
      const hasTurned = before?.at !== state.now;
      // An observer beyond a cut may have withdrawn its objection since, so only observers on this side
      // count.
      const side = sides.get(host.id);
      const isNear = (observer: HostId): boolean => side !== undefined && sides.get(observer) === side;
      const defended = (isCutFromMost(mesh, host) ? [] : failedIn(state)).filter(([id, peer]) =>
        isDefended(state, id, peer, isNear),
      );
      const looksOf = (id: HostId): number => before?.looks.get(id) ?? 0;
      if (hasTurned) {
        const looks = new Map(defended.map(([id]) => [id, looksOf(id) + 1]));
        defendedBefore(memory).set(state, { at: state.now, looks });
      }
      return [
        ...failedByOne(mesh, memory, host, state),
        ...defended
          .filter(([id]) => hasTurned && looksOf(id) >= HEARD_WITHIN_LOOKS)
          .map(([id]) => `${host.name} fails ${nameOf(mesh, id)}, which another observer hears`),
      ];
    });
  },
  // Check at each write too: an observer that takes a new epoch withdraws its accusation in the same second.
  wrote: (mesh, memory, { host, state }) => failedByOne(mesh, memory, host, state),
};

function failedByOne(mesh: Mesh, memory: Memory, host: Host, state: State): string[] {
  const before = failedBefore(memory).get(state);
  const failed = failedIn(state);
  failedBefore(memory).set(state, new Set(failed.map(([id]) => id)));
  return failed
    .filter(([id, peer]) => !before?.has(id) && isNew(state, peer) && !isAhead(state, id, peer))
    .filter(([id, peer]) => isLone(state, id, peer))
    .map(([id]) => `${host.name} fails ${nameOf(mesh, id)} on one accusation`);
}

function failedIn({ membership }: State): [HostId, PeerState][] {
  const failed: [HostId, PeerState][] = [];
  for (const [id, peer] of membership.peers) if (peer.state === 'failed') failed.push([id, peer]);
  return failed;
}

const nameOf = (mesh: Mesh, id: HostId): string => mesh.net.hosts.get(id)?.name ?? id;

/**
 * True if the verdict came since the last look. A copy that takes its original's place is first looked at
 * long after some of its verdicts.
 */
const isNew = (state: State, peer: PeerState): boolean => state.now - peer.stateSince < NEW_MS;

/**
 * True if only one observer ever accused this host, its other observers were well all the time, and the
 * silence was short.
 */
function isLone(state: State, id: HostId, peer: PeerState): boolean {
  const alerts = entriesOf(state.table, 'alert', id).filter(
    ({ body }) => body.incarnation === peer.failedIncarnation,
  );
  if (alerts.length !== 1 || peer.accusedSince === null || hasFailedWithOthers(state, id, peer)) return false;
  const observers = currentObservers(state, id);
  const others = observers.filter((other) => other !== state.self);
  const isSettled = others.every((other) => {
    const observer = state.membership.peers.get(other);
    return observer?.state === 'alive' && observer.stateSince < peer.stateSince - SETTLED_MS;
  });
  return (
    isSettled &&
    observers.length >= 2 &&
    peer.stateSince - peer.accusedSince < state.config.tunables.loneVerdictMs
  );
}

/**
 * True if other hosts failed at the same moment. They may have been this host's observers: failed hosts leave
 * the rings.
 */
const hasFailedWithOthers = (state: State, id: HostId, { stateSince }: PeerState): boolean =>
  failedIn(state).some(([other, peer]) => other !== id && peer.stateSince === stateSince);

const SETTLED_MS = 1_000;
/** A little more than the second between two looks. */
const NEW_MS = 1_500;

/**
 * True if the host's heartbeats are newer than its record. No observer can accuse or defend that incarnation
 * yet, so the verdict stays.
 */
const isAhead = (state: State, id: HostId, peer: PeerState): boolean =>
  peer.heardIncarnation > (hostBody(state, id)?.incarnation ?? 0);

function isDefended(
  state: State,
  id: HostId,
  peer: PeerState,
  isNear: (observer: HostId) => boolean,
): boolean {
  const incarnation = hostBody(state, id)?.incarnation;
  if (incarnation === undefined || isAhead(state, id, peer)) return false;
  const voters = votersOn(state, id);
  const saidBy = (observer: HostId): string | undefined =>
    entriesOf(state.table, 'alert', id).find(
      ({ row, body }) => row.origin === observer && body.incarnation === incarnation,
    )?.body.says;
  const accusers = voters.filter((observer) => saidBy(observer) === 'unreachable').length;
  return (
    accusers < votesNeeded(state, id, peer) &&
    currentObservers(state, id).some(
      (observer) =>
        observer !== state.self &&
        isNear(observer) &&
        hostState(state, observer) === 'alive' &&
        saidBy(observer) === 'alive',
    )
  );
}
