/**
 * Makes one plan for the slots that have opened together: it places them one after the other, each on the
 * host that suits it best. Every host makes the same plan from the same rows, and bids only for its own slots
 * (rule C14).
 */

import type { HostId } from '../../base/identity.ts';
import { type Slot, slotService } from '../../base/slot.ts';
import { type State, scheduleEvaluation, startTimer } from '../../base/state.ts';
import { winnerBidWaitMs } from '../../gossip/bid-delay.ts';
import { isEverybodyHeard } from '../../membership/verdict/view.ts';
import type { Service } from '../../model/services/read.ts';
import { candidatesOf, reserveOnWinner, singleTaskRequest } from '../candidates/candidates.ts';
import type { ClaimEntry } from '../claims/order.ts';
import type { Candidate } from '../filters/filter.ts';
import { viewSlot } from '../slots/slots.ts';
import { bidIfPlanned } from './bid.ts';
import { bookOpenSlotsOnWinners, nominateAmong } from './nominate.ts';
import {
  awaitPlannedBids,
  createAuctionPlan,
  isAuctionPlanDue,
  PLAN_TIMER,
  passedOverHostsIn,
} from './progress.ts';
import { preferredSite } from './stack-site.ts';
import type { AuctionPlan } from './state.ts';

/** Bounds the work of one step. Further slots get the next plan, which goes on where this one ends. */
const MAX_SLOTS = 500;

interface Draft {
  plan: AuctionPlan;
  candidates: Candidate[];
  /** by slot, the claims with which quicker hosts have taken slots of the queue already */
  holders: Map<Slot, ClaimEntry>;
  /** the preferred sites of the services */
  sites: Map<Service, string | null>;
}

/** Plans the slots in the queue, and bids for those of this host. Returns their services. */
export function planQueuedSlots(state: State): Service[] {
  const { auction } = state;
  if (!isAuctionPlanDue(state)) return [];
  const draft = createDraft(state);
  for (const slot of [...auction.queue].slice(0, MAX_SLOTS)) {
    auction.queue.delete(slot);
    const service = state.services.get(slotService(slot));
    if (service) planSlot(state, draft, service, slot);
  }
  // A timer queues up behind the unread messages, so the bids of other hosts are read before the next plan.
  if (auction.queue.size > 0) startTimer(state, PLAN_TIMER, 1);
  awaitPlannedBids(state, draft.plan);
  return [...draft.sites.keys()];
}

/**
 * A slot of the queue counts as load only from its turn on. So the plan is the same before and after other
 * hosts have acted on it.
 */
function createDraft(state: State): Draft {
  const holders: Draft['holders'] = new Map();
  for (const slot of state.auction.queue) {
    const service = state.openSlots.has(slot) ? undefined : state.services.get(slotService(slot));
    const holder = service && viewSlot(state, service, slot).holder;
    if (holder && holder.row.origin !== state.self && !holder.body.finished) holders.set(slot, holder);
  }
  const candidates = candidatesOf(state, (entry) => holders.get(entry.row.id) === entry);
  bookOpenSlotsOnWinners(state, candidates, state.auction.queue);
  return { plan: createAuctionPlan(state), candidates, holders, sites: new Map() };
}

function planSlot(state: State, draft: Draft, service: Service, slot: Slot): void {
  const { plan, candidates, holders, sites } = draft;
  const open = state.openSlots.get(slot);
  const bidder = (open?.bid ?? holders.get(slot)?.row)?.origin;
  if (bidder) return leaveToBidder(state, draft, service, slot, bidder);
  if (!open) return;
  if (!sites.has(service)) sites.set(service, preferredSite(state, service));
  const passedOver = passedOverHostsIn(state, open);
  const nomination = nominateAmong(state, candidates, service, slot, sites.get(service), passedOver);
  open.expected = nomination.expected;
  if (open.expected === null || awaitsUnheardHosts(state, service, open.since)) return;
  plan.winners.set(slot, open.expected);
  open.planned = { plan, service, nomination: open.expected === state.self ? nomination : undefined };
  bidIfPlanned(state, service, slot);
}

/** Gives the slot to the host that has already bid for it, since no host bids against an existing bid. */
function leaveToBidder(state: State, draft: Draft, service: Service, slot: Slot, bidder: HostId): void {
  const { plan, candidates } = draft;
  const candidate = candidates.find(({ host }) => host === bidder);
  if (candidate) reserveOnWinner(state, candidates, candidate, singleTaskRequest(service, slot));
  plan.winners.set(slot, bidder);
  plan.bidders.add(bidder);
  const open = state.openSlots.get(slot);
  if (open) open.planned = { plan, service };
}

/**
 * True while this host should wait to hear from all others. Otherwise the first host to start would expect to
 * win every slot, and take them all.
 */
function awaitsUnheardHosts(state: State, service: Service, since: number): boolean {
  if (isEverybodyHeard(state)) return false;
  const until = since + winnerBidWaitMs(state) + state.config.tunables.resumeAloneMs;
  if (state.now >= until) return false;
  scheduleEvaluation(state, service.id, until);
  return true;
}
