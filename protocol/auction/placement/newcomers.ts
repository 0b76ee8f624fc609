/**
 * Notes which hosts have joined, returned or been activated, since load moves tasks only to such
 * newcomers (rule C42). Each host keeps its own notes, in memory. An agent that starts takes all hosts in its
 * store for settled, so an upgrade moves nothing.
 */

import type { HostId } from '../../base/identity.ts';
import { hash32 } from '../../base/random.ts';
import type { State } from '../../base/state.ts';
import type { Hlc, Millis } from '../../base/time.ts';
import { claimsOfHost, lacksAgentOrEngine } from '../../membership/verdict/endpoints.ts';
import { isShuttingDown } from '../../membership/verdict/shutdown.ts';
import type { MembershipView } from '../../membership/verdict/state.ts';
import {
  availabilityOf,
  hostBody,
  hostState,
  hostsChangedSince,
  isKnownHost,
  knownHosts,
  membershipView,
} from '../../membership/verdict/view.ts';
import { REBALANCING_FEATURE } from '../../model/services/needs.ts';
import { hasWon } from '../../rows/records/claim.ts';
import { latestEntry } from '../../rows/records/table.ts';
import { isClaimLost } from '../claims/status.ts';
import type { OfferBackoffs } from './move-pauses.ts';

/**
 * `lost`: the host has failed, or other hosts have taken its tasks. `closed`: an operator has drained or
 * paused it, or it reboots.
 */
type Presence = 'here' | 'lost' | 'closed';

interface Newcomer {
  /** the host gets tasks from this time on, for `rebalanceForMs` */
  from: Millis;
  /**
   * true if the host is back from a failure and has accepted no task since; its next task counts towards
   * `SHARES_A_DAY`
   */
  isToCount: boolean;
}

export interface NewcomerState {
  /** the view at the last check of the hosts; null: no check yet */
  view: MembershipView | null;
  presence: Map<HostId, Presence>;
  /**
   * stamp of each host's availability at the last check: a host may be drained and activated between two
   * checks
   */
  stamps: Map<HostId, Hlc | undefined>;
  newcomers: Map<HostId, Newcomer>;
  /** the times at which each host was given tasks after a failure, latest first */
  shares: Map<HostId, Millis[]>;
  pauses: OfferBackoffs;
}

export const createNewcomers = (): NewcomerState => ({
  view: null,
  presence: new Map(),
  stamps: new Map(),
  newcomers: new Map(),
  shares: new Map(),
  pauses: new Map(),
});

/**
 * Rebalancing gives tasks to a host that keeps failing at most this often a day. Otherwise tasks would move
 * back and forth.
 */
const SHARES_A_DAY = 2;
const DAY_MS = 86_400_000;
/**
 * In a large mesh hosts begin at different times, so that they do not all offer tasks to one host at once.
 */
const STAGGER_MS = { perHost: 50, most: 20_000 };

const stampOf = (state: State, host: HostId): Hlc | undefined =>
  latestEntry(state.table, 'node', host, 'availability')?.row.hlc;

/**
 * Records the stored availability of all hosts at start-up, so that the first check finds later activations.
 */
export function noteStoredAvailability(state: State, { stamps }: NewcomerState): void {
  for (const host of knownHosts(state)) stamps.set(host, stampOf(state, host));
}

export function noteNewcomers(state: State, arrivals: NewcomerState): void {
  const { presence, stamps, newcomers, shares, pauses } = arrivals;
  for (const [host, { from }] of newcomers)
    if (state.now >= from + state.config.tunables.rebalanceForMs) newcomers.delete(host);
  const view = membershipView(state);
  // Keep checking while a host has no agent or engine: its tasks become lost by timeout, with no change of
  // the view.
  if (view === arrivals.view && view.withoutVote.size + state.membership.engineGone.size === 0) return;
  // A host without tasks notes no newcomer. The auctions that give it tasks later include the newcomer
  // anyway.
  const hasTasks = claimsOfHost(state, state.self).some(({ body }) => hasWon(body));
  const unattended = [...view.withoutVote, ...state.membership.engineGone.keys()];
  for (const host of [...hostsChangedSince(view, arrivals.view), ...unattended].sort()) {
    if (!isKnownHost(state, host)) {
      for (const notes of [presence, stamps, newcomers, shares, pauses]) notes.delete(host);
      continue;
    }
    const stamp = stampOf(state, host);
    const before = !stamps.has(host) || stamp === stamps.get(host) ? presence.get(host) : 'closed';
    stamps.set(host, stamp);
    const now = presenceOf(state, host, before);
    presence.set(host, now);
    const hasArrived = arrivals.view === null ? before === 'closed' : before !== 'here';
    // The host may have been repaired meanwhile.
    if (hasArrived) pauses.delete(host);
    if (now !== 'here') newcomers.delete(host);
    else if (hasArrived && hasTasks && host !== state.self)
      newcomers.set(host, {
        from: dueAt(state, arrivals, host, before),
        isToCount: before === 'lost',
      });
  }
  arrivals.view = view;
}

function presenceOf(state: State, host: HostId, before: Presence | undefined): Presence {
  if (availabilityOf(state, host) !== 'active' || isShuttingDown(state, host)) return 'closed';
  const standing = hostState(state, host);
  if (standing === 'failed' || standing === 'left') return 'lost';
  if (!lacksAgentOrEngine(state, host)) return 'here';
  return before === 'lost' || claimsOfHost(state, host).some((claim) => isClaimLost(state, claim))
    ? 'lost'
    : 'here';
}

function dueAt(state: State, { shares }: NewcomerState, host: HostId, before: Presence | undefined): Millis {
  const staggerMs =
    hash32(state.self) % Math.min(STAGGER_MS.most, knownHosts(state).length * STAGGER_MS.perHost);
  const soon = state.now + state.config.tunables.rebalanceAfterMs + staggerMs;
  const earlier = before === 'lost' ? shares.get(host)?.[SHARES_A_DAY - 1] : undefined;
  return earlier === undefined ? soon : Math.max(soon, earlier + DAY_MS);
}

export function noteNewcomerTookTask(state: State, { newcomers, shares }: NewcomerState, host: HostId): void {
  const newcomer = newcomers.get(host);
  if (!newcomer?.isToCount) return;
  newcomer.isToCount = false;
  shares.set(host, [state.now, ...(shares.get(host) ?? [])].slice(0, SHARES_A_DAY));
}

/** Returns true if the host takes part in rebalancing now. An agent may have it switched off. */
export const isRebalanceHost = (state: State, host: HostId): boolean =>
  hostState(state, host) === 'alive' &&
  !lacksAgentOrEngine(state, host) &&
  availabilityOf(state, host) === 'active' &&
  !isShuttingDown(state, host) &&
  hostBody(state, host)?.meets?.includes(REBALANCING_FEATURE) === true;

/**
 * Returns true if the verdict on any host is open, or has changed lately. Tasks may then be about to be
 * replaced or resumed.
 */
export function isMeshUnsettled(state: State): boolean {
  const { membership, now, config } = state;
  const since = now - config.tunables.rebalanceAfterMs;
  return (
    membership.accusedAt !== null ||
    knownHosts(state).some((host) => {
      if (host === state.self) return false;
      const peer = membership.peers.get(host);
      if (!peer || peer.state === 'unknown' || peer.state === 'suspect') return true;
      return (peer.state !== 'alive' && peer.stateSince > since) || peer.lastStartAt > since;
    })
  );
}
