/**
 * Follows the progress of plans. Each wait counts from the last progress, so slow hosts cause no further work. After a
 * time-out the slots without a bid get a new plan, which adds one bidder for each (rule C14).
 */

import type { HostId } from '../../base/identity.ts';
import { type Slot, slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import { fallbackMs } from '../../gossip/bid-delay.ts';
import { wasInStep } from '../../gossip/unlinked.ts';
import { runsToEnd } from '../jobs/former-runs.ts';
import { isOneOff } from '../slots/one-off.ts';
import type { SlotView } from '../slots/slots.ts';
import type { PassedOver } from './nominate.ts';
import type { OpenSlot, Plan } from './state.ts';

/** What a very slow host needs for each further slot, to read its service and to place it. */
const PER_SLOT_MS = 100;
const MAX_READING_MS = 20_000;
const REVIEW_MS = 1_000;

export const createPlan = ({ now }: State): Plan => ({
  winners: new Map(),
  bidders: new Set(),
  backlog: 0,
  madeAt: now,
  bidAt: now,
  progressAt: now,
  isDisputed: false,
  isRearmed: false,
});

/** Begins the wait for the bids of a new plan. */
export function awaitPlan(state: State, plan: Plan): void {
  if (plan.winners.size === 0) return;
  state.auction.plans.push(plan);
  const planned = [...state.openSlots.values()].filter((open) => open.planned);
  plan.backlog = planned.length + state.auction.queue.size;
  const awaited = planned.filter((open) => open.planned?.plan === plan && !open.bid);
  if (!awaited.every(({ silent, expected }) => expected && silent?.hosts.includes(expected))) return;
  // All of these winners have timed out before, and keep their slots only for want of an equal host.
  const deadlines = awaited.map((open) => overdueAt(state, open)).filter((at) => at > state.now);
  plan.reviewAt = Math.min(state.now + REVIEW_MS, ...deadlines);
}

/** Notes the best claim on an open slot, which may have just become its holder. */
export function noteClaims(state: State, { slot, current }: SlotView): void {
  const open = state.openSlots.get(slot);
  const best = current[0]?.row;
  if (!open || open.bid === best) return;
  const isFirst = open.bid === undefined;
  open.bid = best;
  if (!best) {
    open.planned = undefined;
    return;
  }
  open.expected = best.origin;
  const plan = open.planned?.plan;
  if (!plan) return;
  plan.bidders.add(best.origin);
  plan.isDisputed ||= best.origin !== plan.winners.get(slot);
  // Hosts work through plans in order, so the later ones wait too.
  const { plans } = state.auction;
  for (const later of plans.slice(plans.indexOf(plan))) {
    later.progressAt = state.now;
    if (!isFirst) continue;
    later.bidAt = state.now;
    later.isRearmed = false;
  }
}

/** True if the slot needs no periodic evaluation, since it is about to get a plan, or its plan makes progress. */
export function isUnderWay({ auction, openSlots, now, config }: State, slot: Slot): boolean {
  if (auction.queue.has(slot)) return true;
  const plan = openSlots.get(slot)?.planned?.plan;
  return plan !== undefined && now - plan.progressAt < config.tunables.slowHostMs;
}

/** Returns the earliest time at which a plan is to be made or reviewed. */
export function auctionDueAt(state: State): Millis {
  if (state.commands.readOnly !== null) return Number.POSITIVE_INFINITY;
  const { queue, resumeAt, plans } = state.auction;
  const first = queue.size > 0 ? resumeAt : Number.POSITIVE_INFINITY;
  const waitMs = plans.length > 0 ? fallbackMs(state) : 0;
  return plans.reduce((at, plan) => Math.min(at, dueAt(state, plan, waitMs)), first);
}

/** After the last bid, a plan waits as long again as its bids have taken. While all hosts agree, it also allows for its size. */
function dueAt({ config }: State, plan: Plan, waitMs: Millis): Millis {
  const takenMs = Math.min(config.tunables.slowHostMs, plan.bidAt - plan.madeAt);
  const readingMs = plan.isDisputed ? 0 : Math.min(MAX_READING_MS, PER_SLOT_MS * (plan.backlog - 1));
  return plan.reviewAt ?? plan.bidAt + waitMs + takenMs + readingMs;
}

/** Handles the plans that have timed out, and forgets those whose slots are all decided. */
export function reviewPlans(state: State): void {
  const { auction, now, config } = state;
  if (auction.plans.length === 0) return;
  const waitMs = fallbackMs(state);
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

/** Plans all slots of a silent winner again, also those that others have just taken. So hosts that time out later get the same plan. */
function timeOut(state: State, plan: Plan): void {
  const isStuck = state.now - plan.progressAt >= state.config.tunables.bidExpiryMs;
  const slots = [...plan.winners].map(([slot, winner]) => ({
    slot,
    winner,
    open: state.openSlots.get(slot),
  }));
  const lacksBids = slots.some(({ open }) => open?.planned?.plan === plan && !open.bid);
  for (const { slot, winner, open } of slots) {
    const isSilent = lacksBids && !plan.bidders.has(winner);
    if (!open && isSilent) state.auction.queue.add(slot);
    if (open?.planned?.plan === plan) {
      if (isStuck) expireBid(state, plan, slot, open);
      if (open.bid && !isSilent) continue;
      if (isSilent && !isNew(state, winner)) passOver(plan, open, winner);
      open.planned = undefined;
      state.auction.queue.add(slot);
      state.dirty.services.add(slotService(slot));
    }
    plan.winners.delete(slot);
  }
  plan.reviewAt = state.now + REVIEW_MS;
}

function expireBid(state: State, plan: Plan, slot: Slot, open: OpenSlot): void {
  if (!open.bid || open.bid.origin === state.self || mayRunTwice(state, slot, open.bid.origin)) return;
  open.expired = [...(open.expired ?? []), open.bid];
  passOver(plan, open, open.bid.origin);
  open.bid = undefined;
}

/** True for a job whose bidder may have started it without this host's knowledge, as behind a blocked link. */
function mayRunTwice(state: State, slot: Slot, bidder: HostId): boolean {
  const service = state.services.get(slotService(slot));
  if (!service || wasInStep(state, bidder, state.now - state.config.tunables.slowHostMs)) return false;
  return Boolean(service.schedule) || isOneOff(service) || runsToEnd(state, service);
}

function passOver(plan: Plan, open: OpenSlot, host: HostId): void {
  open.silent ??= { hosts: [], since: plan.bidAt };
  if (!open.silent.hosts.includes(host)) open.silent.hosts.push(host);
}

/** True for a host whose agent has just started, and may not be ready to bid. */
const isNew = ({ now, membership, config }: State, host: HostId): boolean =>
  now - (membership.peers.get(host)?.lastStartAt ?? 0) < config.tunables.resumeAloneMs;

/** Returns the time from which a host of a worse rank may replace a silent one. Until then, that one may just be slow. */
const overdueAt = ({ now, config }: State, { silent }: OpenSlot): Millis =>
  (silent?.since ?? now) + config.tunables.slowHostMs;

export const passedOverIn = (state: State, open: OpenSlot): PassedOver | undefined =>
  open.silent && {
    hosts: open.silent.hosts.filter((host) => host !== state.self),
    isOverdue: state.now >= overdueAt(state, open),
  };
