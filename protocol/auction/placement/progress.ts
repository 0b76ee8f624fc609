/**
 * Follows the progress of plans. Each wait counts from the last progress, so slow hosts cause no further
 * work. After a time-out the slots without a bid get a new plan, which adds one bidder for each (rule C14).
 */

import type { HostId } from '../../base/identity.ts';
import { type Slot, slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import { winnerBidWaitMs } from '../../gossip/bid-delay.ts';
import { wasInSyncSince } from '../../gossip/unlinked.ts';
import { isOneOff } from '../../model/services/parts.ts';
import { hasVolumes } from '../../model/volumes/of-slot.ts';
import { isAnyJob } from '../jobs/former-runs.ts';
import type { SlotView } from '../slots/slots.ts';
import type { PassedOverHosts } from './nominate.ts';
import type { AuctionPlan, OpenSlot } from './state.ts';

/** What a very slow host needs for each further slot, to read its service and to place it. */
const PER_SLOT_MS = 100;
const MAX_READING_MS = 20_000;
const REVIEW_MS = 1_000;

export const PLAN_TIMER = 'plan';

export const isAuctionPlanDue = ({ auction, timers }: State): boolean =>
  auction.queue.size > 0 && !timers.has(PLAN_TIMER);

export const createAuctionPlan = ({ now }: State): AuctionPlan => ({
  winners: new Map(),
  bidders: new Set(),
  backlog: 0,
  madeAt: now,
  bidAt: now,
  progressAt: now,
  isInDoubt: false,
  isRearmed: false,
});

/** Begins the wait for the bids of a new plan. */
export function awaitPlannedBids(state: State, plan: AuctionPlan): void {
  if (plan.winners.size === 0) return;
  state.auction.plans.push(plan);
  const planned = [...state.openSlots.values()].filter((open) => open.planned);
  plan.backlog = planned.length + state.auction.queue.size;
  const awaited = planned.filter((open) => open.planned?.plan === plan && !open.bid);
  if (!awaited.every(({ silent, expected }) => expected && silent?.hosts.includes(expected))) return;
  // All of these winners have timed out before. They keep their slots only because no other host has the same
  // rank.
  const deadlines = awaited.map((open) => overdueAt(state, open)).filter((at) => at > state.now);
  plan.reviewAt = Math.min(state.now + REVIEW_MS, ...deadlines);
}

/** Notes the best claim on an open slot, which may have just become its holder. */
export function noteBestClaim(state: State, { slot, current }: SlotView): void {
  const open = state.openSlots.get(slot);
  const best = current[0]?.row;
  if (!open || open.bid === best) return;
  const isFirst = open.bid === undefined;
  open.bid = best;
  if (!best) {
    open.planned = undefined;
    open.expected = null;
    return;
  }
  open.expected = best.origin;
  const { plans } = state.auction;
  for (const { bidders } of plans) bidders.add(best.origin);
  const plan = open.planned?.plan;
  if (!plan) return;
  plan.isInDoubt ||= best.origin !== plan.winners.get(slot);
  // Hosts work through plans in order, so the later ones wait too.
  for (const later of plans.slice(plans.indexOf(plan))) {
    later.progressAt = state.now;
    if (!isFirst) continue;
    later.bidAt = state.now;
    later.isRearmed = false;
  }
}

/**
 * True if the slot needs no periodic evaluation, since it is about to get a plan, or its plan makes progress.
 */
export function isAuctionUnderWay({ auction, openSlots, now, config }: State, slot: Slot): boolean {
  if (auction.queue.has(slot)) return true;
  const plan = openSlots.get(slot)?.planned?.plan;
  return plan !== undefined && now - plan.progressAt < config.tunables.slowHostMs;
}

/** Returns the earliest time at which a plan is to be made or reviewed. */
export function auctionDueAt(state: State): Millis {
  if (state.commands.readOnly !== null) return Number.POSITIVE_INFINITY;
  const { queue, plans } = state.auction;
  if (queue.size > 0) return isAuctionPlanDue(state) ? state.now : Number.POSITIVE_INFINITY;
  const waitMs = plans.length > 0 ? winnerBidWaitMs(state) : 0;
  return plans.reduce((at, plan) => Math.min(at, dueAt(state, plan, waitMs)), Number.POSITIVE_INFINITY);
}

/**
 * Returns when the plan times out. Unless the plan is in doubt, the wait grows with its size and with the
 * time that its bids have taken so far.
 */
function dueAt({ config }: State, plan: AuctionPlan, waitMs: Millis): Millis {
  if (plan.reviewAt !== undefined) return plan.reviewAt;
  if (plan.isInDoubt) return plan.bidAt + waitMs;
  const takenMs = Math.min(config.tunables.slowHostMs, plan.bidAt - plan.madeAt);
  const readingMs = Math.min(MAX_READING_MS, PER_SLOT_MS * (plan.backlog - 1));
  return Math.max(plan.bidAt + takenMs, plan.madeAt + readingMs) + waitMs;
}

/**
 * Marks a plan as in doubt if its missing winners have all rows and are idle, since they will no longer bid.
 * Called once a second.
 */
export function doubtStalledPlans(state: State): void {
  const { auction, membership, self } = state;
  for (const plan of auction.plans) {
    const isIdle = (host: HostId): boolean =>
      wasInSyncSince(state, host, plan.bidAt + REVIEW_MS) &&
      (membership.peers.get(host)?.mainAgeMs ?? 0) < REVIEW_MS;
    plan.isInDoubt ||= awaitedWinners(state, plan).every((host) => host === self || isIdle(host));
  }
}

const awaitedWinners = ({ openSlots }: State, plan: AuctionPlan): HostId[] =>
  [...plan.winners].flatMap(([slot, winner]) => {
    const open = openSlots.get(slot);
    return open?.planned?.plan === plan && !open.bid ? winner : [];
  });

/** Handles the plans that have timed out, and forgets those whose slots are all decided. */
export function reviewAuctionPlans(state: State): void {
  const { auction, now, config } = state;
  // While this host is still planning, so are the others. A time-out would only lengthen the queue.
  if (auction.plans.length === 0 || auction.queue.size > 0) return;
  const waitMs = winnerBidWaitMs(state);
  for (const plan of auction.plans) {
    const lateMs = now - dueAt(state, plan, waitMs);
    if (lateMs < 0) continue;
    if (lateMs > config.tunables.bidDelayLateMs && !plan.isRearmed && plan.reviewAt === undefined) {
      // This host was busy, so the bids may still be unread.
      plan.isRearmed = true;
      plan.bidAt = now;
    } else timeOut(state, plan);
  }
  auction.plans = auction.plans.filter(({ winners }) => winners.size > 0);
}

function timeOut(state: State, plan: AuctionPlan): void {
  const awaited = awaitedWinners(state, plan);
  if (awaited.some((host) => plan.bidders.has(host))) planAfresh(state);
  else replaceWinners(state, plan, awaited);
  const isStuck = state.now - plan.progressAt >= state.config.tunables.bidExpiryMs;
  for (const slot of plan.winners.keys()) {
    const open = state.openSlots.get(slot);
    if (open?.planned?.plan !== plan) plan.winners.delete(slot);
    else if (isStuck) expireBid(state, plan, slot, open);
  }
  plan.reviewAt = state.now + REVIEW_MS;
}

/**
 * Plans all slots without a bid again, which gives every host the same plan. Used when plans differ: a winner
 * has bid only for other slots.
 */
function planAfresh(state: State): void {
  for (const slot of [...state.openSlots.keys()].sort()) {
    const open = state.openSlots.get(slot)!;
    if (open.planned && !open.bid) planAgain(state, slot, open);
  }
}

/**
 * Plans all slots of silent winners again, also those that others have just taken. So hosts that time out
 * later get the same plan.
 */
function replaceWinners(state: State, plan: AuctionPlan, silent: readonly HostId[]): void {
  for (const [slot, winner] of plan.winners) {
    if (!silent.includes(winner)) continue;
    const open = state.openSlots.get(slot);
    if (!open) state.auction.queue.add(slot);
    if (open?.planned?.plan !== plan) continue;
    if (!isNew(state, winner)) passOver(plan, open, winner);
    planAgain(state, slot, open);
  }
}

function planAgain(state: State, slot: Slot, open: OpenSlot): void {
  open.planned = undefined;
  state.auction.queue.add(slot);
  state.dirty.services.add(slotService(slot));
}

function expireBid(state: State, plan: AuctionPlan, slot: Slot, open: OpenSlot): void {
  const { bid } = open;
  if (!bid || bid.origin === state.self || !mayExpire(state, slot, bid.origin)) return;
  open.expired = [...(open.expired ?? []), bid];
  open.bid = undefined;
  passOver(plan, open, bid.origin);
  planAgain(state, slot, open);
}

/**
 * A job or a task with data must not start twice. So this host has to know that the bidder has not started it
 * behind a blocked link.
 */
function mayExpire(state: State, slot: Slot, bidder: HostId): boolean {
  const service = state.services.get(slotService(slot));
  if (!service) return false;
  const isSingle = isAnyJob(state, service) || isOneOff(service) || hasVolumes(service);
  const isInStep = wasInSyncSince(state, bidder, state.now - state.config.tunables.slowHostMs);
  return !isSingle || isInStep;
}

function passOver(plan: AuctionPlan, open: OpenSlot, host: HostId): void {
  open.silent ??= { hosts: [], since: plan.bidAt };
  if (!open.silent.hosts.includes(host)) open.silent.hosts.push(host);
}

/** True for a host whose agent has just started, and may not be ready to bid. */
const isNew = ({ now, membership, config }: State, host: HostId): boolean =>
  now - (membership.peers.get(host)?.lastStartAt ?? 0) < config.tunables.resumeAloneMs;

/**
 * Returns the time from which a host of a worse rank may replace a silent one. Until then, that one may just
 * be slow. Otherwise a busy host would get none of three replicas, and another host two.
 */
const overdueAt = ({ now, config }: State, { silent }: OpenSlot): Millis =>
  (silent?.since ?? now) + config.tunables.slowHostMs;

export const passedOverHostsIn = (state: State, open: OpenSlot): PassedOverHosts | undefined =>
  open.silent && {
    hosts: open.silent.hosts.filter((host) => host !== state.self),
    isOverdue: state.now >= overdueAt(state, open),
  };
