/** Tells a queue from a loss: while many rows are in transit, digests differ although nothing is lost (rule R22). */

import type { HostId } from '../base/identity.ts';
import type { State } from '../base/state.ts';
import type { PeerGossip } from './state.ts';

/** Each flooded row counts for this long, so only more than ten rows a second add up. */
const ROW_MS = 100;
/** During a burst two rows a second are enough, or it would end on the slowest hosts first. */
const BURST_ROW_MS = 500;
/** A burst lasts while more than this has added up. */
const MIN_BURST_MS = 5_000;
const MAX_BURST_MS = 15_000;
/** However long a burst lasts, a host starts one repair in this time. */
const BURST_REPAIR_MS = 15_000;

export const isInBurst = ({ now, gossip }: State): boolean => gossip.burst.countsUntil - now > MIN_BURST_MS;

/** Notes that a flood has brought new rows, or has taken own ones. */
export function noteFlooded(state: State, rows: number): void {
  if (rows === 0) return;
  const { now } = state;
  const { burst } = state.gossip;
  const rowMs = isInBurst(state) ? BURST_ROW_MS : ROW_MS;
  burst.movedAt = now;
  burst.countsUntil = Math.min(now + MAX_BURST_MS, Math.max(now, burst.countsUntil) + rows * rowMs);
}

/** True if a queue on either side may explain why this neighbour's digest differs. */
export function waitsForQueue(state: State, host: HostId, peer: PeerGossip): boolean {
  if (!isInBurst(state) || !peer.synced) return false;
  const { now, gossip, membership, config } = state;
  const { repairAfterMs } = config.tunables;
  const isMoving = now - Math.max(gossip.burst.movedAt, peer.movedAt) < repairAfterMs;
  const isBusy = (membership.peers.get(host)?.mainAgeMs ?? 0) > repairAfterMs;
  return (isMoving || isBusy) && !hasTurn(state, peer);
}

/** The neighbours take turns, since only one of them may have a lost row. */
function hasTurn({ now, gossip }: State, peer: PeerGossip): boolean {
  const isOverdue = ({ differsSince }: PeerGossip): boolean =>
    now - Math.max(differsSince ?? now, gossip.burst.repairedAt) >= BURST_REPAIR_MS;
  const goesFirst = (other: PeerGossip): boolean =>
    isOverdue(other) && other.nextRepairAt < peer.nextRepairAt;
  return isOverdue(peer) && ![...gossip.peers.values()].some(goesFirst);
}
