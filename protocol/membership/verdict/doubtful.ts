/**
 * Finds the hosts to judge again although no row has changed: their verdicts may change with time or with new
 * heartbeats.
 */

import type { HostId } from '../../base/identity.ts';
import { isInSortedList } from '../../base/sorted-list.ts';
import type { State } from '../../base/state.ts';
import { lacksAgentOrEngine } from './endpoints.ts';
import { GRACE_OVER } from './state.ts';
import { isAccused, isObserverSilenceTrusted, isStillFailed, reportsStalled, votesAbout } from './verdict.ts';
import { directPeers, hostBody, hostState, isKnownHost, membershipView } from './view.ts';

/**
 * A host counts as lately started for this long after its time to resume tasks, so that two more reviews see
 * it.
 */
const AFTER_START_MS = 2_000;

/**
 * Returns hosts whose verdict may have changed, this host included. After a change of rows about hosts, the
 * list has the subjects of those rows and all hosts whose verdicts rest on votes. A host that is alive and
 * not accused stays alive whatever other hosts do.
 */
export function hostsToRejudge(state: State): readonly HostId[] {
  const { membership, table, self } = state;
  const isNews = membership.judgedAt !== table.hostChanges;
  if (!isNews && membership.isCertain) return [];
  const { notAlive } = membershipView(state);
  const stalled = directPeers(state).flatMap(([host, peer]) => (reportsStalled(state, peer) ? [host] : []));
  const watched = [...notAlive, ...membership.doubted].filter((host) => !isUnheardOf(state, host));
  const hosts = [...new Set([self, ...watched, ...stalled, ...table.unjudged])]
    .filter((host) => isKnownHost(state, host))
    .sort();
  table.unjudged = new Set();
  membership.doubted = hosts.filter((host) => !isCertain(state, host));
  if (isNews) return hosts;
  // Without doubtful, unknown or failed hosts, only new rows can change a verdict. A failed host can come
  // into doubt as soon as it is heard.
  membership.isCertain =
    membership.doubted.length === 0 && notAlive.every((host) => hostState(state, host) === 'left');
  return membership.doubted;
}

/**
 * True for a host of which nothing at all has been heard. It stays `unknown` until its observers are trusted,
 * as most hosts do in a large mesh.
 */
function isUnheardOf(state: State, host: HostId): boolean {
  const peer = state.membership.peers.get(host);
  if (peer?.state !== 'unknown' || peer.heardAt !== null || peer.load !== null) return false;
  return peer.failedIncarnation === null && !isObserverSilenceTrusted(state, host) && !isAccused(state, host);
}

function isCertain(state: State, host: HostId): boolean {
  const body = hostBody(state, host);
  if (!body || lacksAgentOrEngine(state, host)) return false;
  if (host === state.self) return !isAccused(state, host) && state.membership.accusedAt === null;
  const peer = state.membership.peers.get(host);
  switch (peer?.state) {
    case 'left':
      return true;
    case 'alive':
      return !isAccused(state, host) && !reportsStalled(state, peer);
    case 'failed':
      // A milder accusation or an objection counts only while news of its writer arrives, so it
      // may still change the verdict.
      return peer.opensAt === GRACE_OVER && isStillFailed(state, body, peer) && !isContradicted(state, host);
    default:
      return false;
  }
}

/** True if any observer reports less than `unreachable`. */
const isContradicted = (state: State, host: HostId): boolean =>
  [...votesAbout(state, host).values()].some(({ says }) => says !== 'unreachable');

/**
 * Returns true if a host is in doubt, or has started lately. Its state and the status of its claims can then
 * change by timeout alone.
 */
export function mayVerdictsTimeOut(state: State): boolean {
  const { engineGone, lastStartAt } = state.membership;
  const { members, notAlive } = membershipView(state);
  return (
    state.now - lastStartAt < state.config.tunables.adoptMs + AFTER_START_MS ||
    [...engineGone.keys()].some((host) => isInSortedList(members, host)) ||
    notAlive.some((host) => !['failed', 'left'].includes(hostState(state, host)))
  );
}
