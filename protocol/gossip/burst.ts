/**
 * Distinguishes a backlog from lost rows: while many rows are in transit, digests differ although nothing is
 * lost (rule R22).
 */

import type { HostId } from '../base/identity.ts';
import type { State } from '../base/state.ts';
import { sameValue } from '../base/wire/same.ts';
import { hostBody } from '../membership/verdict/view.ts';
import type { HostBody } from '../rows/records/host.ts';
import type { PeerGossip } from './state.ts';

/**
 * Each flooded row adds this much time to the burst counter, which thus grows only above ten rows a second.
 */
const ROW_MS = 100;
/**
 * During a burst each row adds more, so that two rows a second sustain it. Otherwise it would end on the
 * slowest hosts first.
 */
const BURST_ROW_MS = 500;
/** A burst lasts while the counter is more than this far ahead of the clock. */
const MIN_BURST_MS = 5_000;
const MAX_BURST_MS = 15_000;
/** However long a burst lasts, a host starts one repair in this time. */
const BURST_REPAIR_MS = 15_000;

export const isInGossipBurst = ({ now, gossip }: State): boolean =>
  gossip.burst.countsUntil - now > MIN_BURST_MS;

/** Counts rows that a flood has brought in or sent out towards a burst. */
export function countFloodedRows(state: State, rows: number): void {
  if (rows === 0) return;
  const { now } = state;
  const { burst } = state.gossip;
  const rowMs = isInGossipBurst(state) ? BURST_ROW_MS : ROW_MS;
  burst.movedAt = now;
  burst.countsUntil = Math.min(now + MAX_BURST_MS, Math.max(now, burst.countsUntil) + rows * rowMs);
}

/** A deploy with more open slots than this is about to cause a burst. */
const MANY_SLOTS = 32;
const REPORT_REVIEW_MS = 3_000;

/**
 * Takes back the review of all services that a host's new record has asked for, if the record only reports on
 * images during a large deploy. Every host sends such a record, and one later review serves for all (rule
 * R22).
 */
export function postponeReviewOfReport(state: State, host: HostId, former: HostBody): void {
  if (state.openSlots.size <= MANY_SLOTS && !isInGossipBurst(state)) return;
  const record = hostBody(state, host);
  if (!record || !sameValue({ ...former, images: record.images }, record)) return;
  state.dirty.all = false;
  state.fullReviewAt = Math.min(state.fullReviewAt, state.now + REPORT_REVIEW_MS);
}

/** True if a queue on either side may explain why this neighbour's digest differs. */
export function mayDifferDueToBacklog(state: State, host: HostId, peer: PeerGossip): boolean {
  if (!isInGossipBurst(state) || !peer.synced) return false;
  const { now, gossip, membership, config } = state;
  const { repairAfterMs } = config.tunables;
  const isMoving = now - Math.max(gossip.burst.movedAt, peer.movedAt) < repairAfterMs;
  const isBusy = (membership.peers.get(host)?.mainAgeMs ?? 0) > repairAfterMs;
  return (isMoving || isBusy) && !hasTurn(state, peer);
}

/**
 * True if it is this neighbour's turn for a repair. They take turns, since a lost row may be at only one of
 * them.
 */
function hasTurn({ now, gossip }: State, peer: PeerGossip): boolean {
  const isOverdue = ({ differsSince }: PeerGossip): boolean =>
    now - Math.max(differsSince ?? now, gossip.burst.repairedAt) >= BURST_REPAIR_MS;
  const goesFirst = (other: PeerGossip): boolean =>
    isOverdue(other) && other.nextRepairAt < peer.nextRepairAt;
  return isOverdue(peer) && ![...gossip.peers.values()].some(goesFirst);
}
