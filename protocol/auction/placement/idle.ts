/**
 * Tracks idle services, which are not evaluated, to save time. An idle service has no open slot that a host
 * can take, and this host keeps its claims. It stays idle until its rows or the view of the hosts change, or
 * a deadline passes.
 */

import { type Slot, slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import { claimsOfHost } from '../../membership/verdict/endpoints.ts';
import type { MembershipView } from '../../membership/verdict/state.ts';
import { isDrained, liveHosts, loadOf, membershipView } from '../../membership/verdict/view.ts';
import type { Service } from '../../model/services/read.ts';
import { isReleased } from '../../rows/records/claim.ts';
import { entriesOf, entriesOfService } from '../../rows/records/table.ts';
import type { ClaimEntry } from '../claims/order.ts';
import { claimStatus } from '../claims/status.ts';
import { desiredSlots, type SlotView, viewSlot } from '../slots/slots.ts';
import { canBid } from './bid.ts';
import { hasVolumesToHandOver } from './pass-on.ts';

/**
 * The facts at the time when the service was found idle. Once any of them changes, the service is evaluated
 * again.
 */
export interface SettledService {
  service: Service;
  view: MembershipView;
  /** count of changes to the service's claims; while it waits for capacity, count of changes to all rows */
  changedAt: number | undefined;
  /** slots are open, but no host can take them */
  isWaiting: boolean;
  until: Millis;
}

export function isServiceSettled(state: State, service: Service): boolean {
  const rest = state.atRest.get(service.id);
  return (
    rest !== undefined &&
    state.now < rest.until &&
    rest.service === service &&
    rest.view === membershipView(state) &&
    rest.changedAt === changedAt(state, service, rest.isWaiting)
  );
}

const changedAt = ({ table }: State, service: Service, isWaiting: boolean): number | undefined =>
  isWaiting ? table.changes : table.claimsChangedAt.get(service.id);

/**
 * Notes after an evaluation whether the service is idle. No service is idle before this host takes part in
 * auctions.
 */
export function noteIfSettled(state: State, service: Service): void {
  state.atRest.delete(service.id);
  if (!state.local.isReady) return;
  const desired = new Set(desiredSlots(state, service));
  const slots = new Set(desired);
  for (const { row } of entriesOfService(state.table, service.id))
    if (row.kind === 'claim') slots.add(row.id);
  let isWaiting = false;
  for (const slot of slots) {
    const standing = slotRest(state, slot, viewSlot(state, service, slot), desired.has(slot));
    if (standing === 'moving') return;
    if (standing === 'waiting') isWaiting = true;
  }
  if (isWaiting && (!hasNoTaker(state, service) || hasVolumesToHandOver(state, service))) return;
  const claims = [...slots].flatMap((slot) => entriesOf(state.table, 'claim', slot));
  if (isWaiting) claims.push(...liveHosts(state).flatMap((host) => claimsOfHost(state, host)));
  const lookAt = state.fallbackTimers.get(service.id) ?? Number.POSITIVE_INFINITY;
  const until = Math.min(lookAt, ...claims.map((claim) => statusEndsAt(state, claim)));
  const view = membershipView(state);
  state.atRest.set(service.id, {
    service,
    view,
    changedAt: changedAt(state, service, isWaiting),
    isWaiting,
    until,
  });
}

/**
 * Returns `held` if the slot needs nothing, `waiting` if it is open and was offered to the hosts, and
 * `moving` if something is under way.
 */
function slotRest(state: State, slot: Slot, view: SlotView, desired: boolean): 'held' | 'waiting' | 'moving' {
  const own = entriesOf(state.table, 'claim', slot).filter(
    ({ row, body }) => row.origin === state.self && !isReleased(body),
  );
  const isKept = own.every((entry) => desired && view.holder === entry && !isDrained(state, state.self));
  if (!isKept) return 'moving';
  if (!view.open || !desired) return 'held';
  // A slot that has opened since the evaluation, or is in the queue, has not been offered to any host yet.
  return state.openSlots.has(slot) && !state.auction.queue.has(slot) ? 'waiting' : 'moving';
}

/**
 * Returns true if no host can take any open slot, of this service or another, until other rows change. A full
 * disk or a recent failure here may pass without a change of rows, so then the answer is no.
 */
const hasNoTaker = (state: State, service: Service): boolean =>
  canBid(state) &&
  !liveHosts(state).some((host) => loadOf(state, host)?.disk?.isFull) &&
  [...state.openSlots.values()].every(({ expected }) => expected === null) &&
  ![...state.local.failures.values()].some(({ slot }) => slotService(slot) === service.id);

/**
 * Returns the time at which the status of a claim changes by timeout. Every other change of the status also
 * changes the view.
 */
function statusEndsAt(state: State, entry: ClaimEntry): Millis {
  if (isReleased(entry.body)) return Number.POSITIVE_INFINITY;
  const { opensAt } = claimStatus(state, entry);
  return opensAt > state.now ? opensAt : Number.POSITIVE_INFINITY;
}
