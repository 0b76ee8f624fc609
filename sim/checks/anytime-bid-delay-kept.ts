import type { ClaimWork } from '../../protocol/auction/claims/work.ts';
import { claimId } from '../../protocol/base/slot.ts';
import type { State } from '../../protocol/base/state.ts';
import type { Millis } from '../../protocol/base/time.ts';
import { CLAIM_PHASE, type ClaimBody } from '../../protocol/rows/records/claim.ts';
import type { RowEntry } from '../../protocol/rows/records/kind.ts';
import { rowKey } from '../../protocol/rows/records/row.ts';
import type { Agent, Host } from '../machine/host.ts';
import { type Check, remembering } from './check.ts';

interface Bid {
  at: Millis;
  term: number;
}

/** Bids of one agent by row key: when each was written and with which term, or that it has won. */
type Bids = Map<string, Bid | 'won'>;

const recall = remembering(() => new WeakMap<Agent, Bids>());
/** After a stall, an agent reads the waiting messages before it trusts a bid delay that ended meanwhile. */
const READ_MS = 15;
/** A bidder that is losing looks again after this time, and may have won by then. */
const LOOK_AGAIN_MS = 250;
/** Virtual times are sums of fractions, so a bid delay of 20 ms may come out slightly shorter. */
const ROUNDING_MS = 1e-6;

/**
 * A bid waits for rival bids before it wins. If its bid delay ended while the loop stood still, it waits once
 * more.
 */
export const bidDelayKept: Check = {
  name: 'a bid wins only after its delay',
  when: 'anytime',
  source: 'rule C6',
  look: () => [],
  wrote: (_mesh, memory, { host, state, claims }) => {
    if (!host.agent) return [];
    const bids: Bids = recall(memory).get(host.agent) ?? new Map();
    recall(memory).set(host.agent, bids);
    // The delay counts from the decision to bid, so it includes the rest of that turn's work, as it includes
    // the write. Rule C15 covers a bid that leaves late.
    const at = host.agent.process.meter.decidedSince ?? host.world.now;
    return claims.flatMap((claim) => {
      const key = rowKey(claim.row);
      if (claim.body.run === CLAIM_PHASE.bidding) noteBid(bids, key, { at, term: claim.body.term });
      if (claim.body.run === CLAIM_PHASE.released) bids.delete(key);
      const bid = bids.get(key);
      if (bid === 'won' || !isWon(host, claim, bid)) return [];
      bids.set(key, 'won');
      const fault = faultOf(host, state, claim, bid?.at);
      return fault === null ? [] : [`${host.name} takes ${claim.row.id} ${fault}`];
    });
  },
};

/** Notes when a bid was first written. A bid with a higher term starts a new bid delay (rule C2). */
function noteBid(bids: Bids, key: string, bid: Bid): void {
  const before = bids.get(key);
  if (before === undefined || before === 'won' || before.term < bid.term) bids.set(key, bid);
}

/** True if a bid has just won the slot. Resumed, adopted, restarted and offered tasks do not count. */
function isWon(host: Host, { row, body }: RowEntry<ClaimBody>, bid: Bid | undefined): boolean {
  if (body.run !== CLAIM_PHASE.started || body.container !== null) return false;
  // A winner may say at once what its start waits for.
  if (body.reason !== undefined && bid === undefined) return false;
  const work = host.agent?.loop.read((state) => state.local.work.get(claimId(row.id, row.group)));
  return work?.reasons !== null && work?.reasons !== undefined && work.reasons.movedFrom === undefined;
}

function faultOf(host: Host, state: State, { row }: RowEntry<ClaimBody>, bidAt?: Millis): string | null {
  const { now } = host.world;
  const { bidDelayFloorMs, bidDelayLateMs } = state.config.tunables;
  const work = state.local.work.get(claimId(row.id, row.group));
  // If the bid was written before the watch began, only its planned bid delay is known.
  const waitedMs = bidAt === undefined ? (work?.bidDelayMs ?? 0) : now - bidAt;
  if (waitedMs < bidDelayFloorMs - ROUNDING_MS)
    return hasRivals(state, work) ? `${waitedMs} ms after its bid` : null;
  if (bidAt === undefined) return null;
  // A late bid delay is repeated once and no more.
  if (work?.rearmed) return null;
  const { stalledSince = 0, stalledUntil = 0 } = host.agent?.process ?? {};
  const isBack = stalledUntil > 0 && now >= stalledUntil && now - stalledUntil < READ_MS;
  const bidDelayMs = work?.bidDelayMs ?? 0;
  const firesBy = Math.max(bidAt + bidDelayMs, stalledSince + LOOK_AGAIN_MS);
  const isLate = isBack && bidAt <= stalledSince && stalledUntil - firesBy > bidDelayLateMs;
  return isLate && bidDelayMs > READ_MS ? 'by a bid delay that ended while its loop stood still' : null;
}

/** True if other hosts could have taken the slot when the bid was made. */
const hasRivals = (state: State, work: ClaimWork | undefined): boolean =>
  Object.keys(work?.reasons?.loads ?? {}).some((other) => other !== state.self);
