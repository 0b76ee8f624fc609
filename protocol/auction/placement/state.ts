/** What a host remembers about the auctions that are under way. None of it is stored or sent. */

import type { HostId } from '../../base/identity.ts';
import type { Slot } from '../../base/slot.ts';
import type { Millis } from '../../base/time.ts';
import type { Service } from '../../model/services/read.ts';
import type { Row } from '../../rows/records/row.ts';
import type { Nomination } from './nominate.ts';

export interface OpenSlot {
  since: Millis;
  /**
   * the best bidder, or else the winner by the plan; the slot counts as its load while other slots are
   * decided (rule C7)
   */
  expected: HostId | null;
  /** absent while no host can take the slot; `nomination` is kept only by the winner, until it has bid */
  planned?: { plan: AuctionPlan; service: Service; nomination?: Nomination | undefined } | undefined;
  /** the best bid that counts */
  bid?: Row | undefined;
  /** bids that no longer count here, because their hosts never started them */
  expired?: Row[];
  /** expected winners that have not bid in time, and the last progress before the first of these time-outs */
  silent?: { hosts: HostId[]; since: Millis };
}

/** The expected winners of slots that have opened together, and the progress of their auctions (rule C14). */
export interface AuctionPlan {
  /** in the order in which the slots were placed */
  winners: Map<Slot, HostId>;
  /** hosts that have bid for any slot since */
  bidders: Set<HostId>;
  /** the number of slots that were being placed when the plan was made, with those of other plans */
  backlog: number;
  madeAt: Millis;
  /** when the last slot got its first bid */
  bidAt: Millis;
  /** when the last slot got a bid or a holder */
  progressAt: Millis;
  /**
   * true once a host has bid for a slot of another host, or the awaited winners are idle: slowness then does
   * not explain a missing bid
   */
  isInDoubt: boolean;
  /** true once the wait was repeated because its timer fired late */
  isRearmed: boolean;
  /** the time of the next review, if that does not depend on progress */
  reviewAt?: Millis;
}

export interface AuctionState {
  /** slots that wait for a plan, in the order in which all hosts place them */
  queue: Set<Slot>;
  /** oldest first */
  plans: AuctionPlan[];
}

export const createAuctionState = (): AuctionState => ({ queue: new Set(), plans: [] });
