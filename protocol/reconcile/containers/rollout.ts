/**
 * Drives the rolling update of a service, by default one slot at a time. The service's steward writes which
 * slots may move, and any other host can take over from those rows (rule C9).
 */

import { eligibleHosts } from '../../auction/candidates/candidates.ts';
import { measuredMemory } from '../../auction/candidates/memory.ts';
import { claimStatus } from '../../auction/claims/status.ts';
import {
  hasRolledBackSlot,
  holderMayRollBack,
  isSlotFallingBack,
  isUpdateGivenUp,
  isUpdatePaused,
  rolloutAllowedSlots,
  slotsStandingBy,
  type UpdateFailures,
  updateConfigStamp,
  updateFailures,
} from '../../auction/slots/rollout-rows.ts';
import { isSlotDesired, type SlotView, servingClaim, viewSlot } from '../../auction/slots/slots.ts';
import { blockingUpdate } from '../../auction/updates/broken-first.ts';
import { otherClusterMembers } from '../../auction/updates/cluster.ts';
import {
  disruptionBudget,
  hasDisruptionBudget,
  slotsAwaitingUpdate,
} from '../../auction/updates/disruption-budget.ts';
import { slotsStillStandingBy, slotsToOverlap } from '../../auction/updates/overlap.ts';
import { isWaitingAddedReplica } from '../../auction/updates/waiting-replica.ts';
import {
  hasNewTaskFailed,
  hasUnrecoveredTask,
  isHostlessTooLong,
  isNewlyHealthy,
  isNewTaskUnrecovered,
  slotViewsOf,
  type UpdateWatch,
  watchUpdate,
  whyNewTaskFailed,
} from '../../auction/updates/watch.ts';
import { type Slot, slotService } from '../../base/slot.ts';
import { type State, scheduleEvaluation } from '../../base/state.ts';
import { elideMiddle } from '../../base/text/shorten.ts';
import { sameValue } from '../../base/wire/same.ts';
import { claimsOfHost, lacksAgentOrEngine } from '../../membership/verdict/endpoints.ts';
import { rendezvousHostFor } from '../../membership/verdict/responsible.ts';
import { liveHosts } from '../../membership/verdict/view.ts';
import { changeAllowsDowntime } from '../../model/services/downtime.ts';
import { colocationLeader } from '../../model/services/groups.ts';
import type { Service } from '../../model/services/read.ts';
import { isStopped } from '../../model/services/read.ts';
import { type UpdatePolicy, updatePolicyOf } from '../../model/services/update-policy.ts';
import { isIdleSwitch } from '../../model/volumes/switch.ts';
import { hasWon, isHealthy, MAX_CLAIM_TEXT } from '../../rows/records/claim.ts';
import {
  generationFloor,
  generationsFailingRequests,
  isRolloutComplete,
  type RolloutBody,
} from '../../rows/records/rollout.ts';
import { bodyByOrigin, entriesOfService } from '../../rows/records/table.ts';
import { writeRow } from '../../rows/records/write.ts';

/**
 * Returns the steward of a service. Hosts that have lost their engine come last: such a host cannot tell what
 * has become of its own task, and would wait for it for ever. The members of a cluster have the same steward
 * (rule C81).
 */
export function stewardOf(state: State, service: string): string {
  const isPreferred = (host: string): boolean => !state.membership.engineGone.has(host);
  const known = state.services.get(service);
  const key = known?.stack && otherClusterMembers(state, known).length > 0 ? known.stack : service;
  return rendezvousHostFor(key, [state.self, ...liveHosts(state)], { isPreferred }) ?? state.self;
}

/**
 * Lets the next slots move, if this host is the steward and not too many slots are still being replaced.
 * After the last slot it records that the update is complete.
 */
export function driveRollout(state: State, service: Service): void {
  // A run of a scheduled job ends in its own version, and the next one has the new version.
  // Without slots the update of a stopped service would count as complete.
  if (!state.local.isReady || service.schedule || isStopped(service) || isIdleSwitch(service)) return;
  // A proxy may report failed requests just after the update has ended.
  if (!hasOlderClaims(state, service) && !updateFailures(state, service).isOfRequests) return;
  const isSteward = stewardOf(state, service.id) === state.self;
  if (!(isSteward || runsOldTask(state, service)) || blockingUpdate(state, service) !== null) return;
  const views = slotViewsOf(state, service);
  const watched = { views, policy: updatePolicyOf(service), watch: watchUpdate(state, service, views) };
  if (!isSteward) return;
  const failed = noteFailures(state, service, watched);
  if (failed.isOfRequests || isUpdateGivenUp(service, failed.slots.size, views.length)) return;
  if (hasRolledBackSlot(state, service) || hasUnrecoveredTask(state, service, watched.watch)) return;
  if (views.every((view) => view.older.length === 0)) return noteComplete(state, service, watched);
  const standingBy = slotsStillStandingBy(state, service, watched.watch);
  if (standingBy.length < (slotsStandingBy(state, service)?.length ?? 0))
    writeRollout(state, service, { standingBy });
  const ahead = slotsToOverlap(state, service, watched.watch, views);
  if (ahead.length > 0) return allow(state, service, ahead, { standingBy: ahead });
  const next = nextSlots(state, service, watched, failed);
  if (next.length > 0) allow(state, service, next);
}

/**
 * Returns the slots that may move now: the broken ones, and as many others as the disruption budget allows
 * (rule C80).
 */
function nextSlots(state: State, service: Service, watched: Watched, failed: UpdateFailures): Slot[] {
  const pending = slotsAwaitingUpdate(state, service, watched.views);
  if (pending.length === 0) return [];
  const next = hasDisruptionBudget(service) ? pending.filter((slot) => !servingClaim(state, slot)) : [];
  const allowed = new Set([...rolloutAllowedSlots(state, service), ...next]);
  // Without a failure action no failure is passed over, not even one that another steward has recorded.
  const isPassedOver = (slot: Slot): boolean => watched.policy.onFailure !== 'wait' && failed.slots.has(slot);
  const busyViews = watched.views.filter(
    (view) => !isPassedOver(view.slot) && isBusy(state, service, watched, view, allowed),
  );
  const busy = new Set(busyViews.map(({ slot }) => slot));
  const isFull = (): boolean => busy.size >= watched.policy.parallelism;
  if (isFull()) return next;
  const budget = changeAllowsDowntime(state, service) ? null : disruptionBudget(state, service);
  let isHeldBack = false;
  for (const slot of pending) {
    if (isFull() || allowed.has(slot)) continue;
    if (budget && budget.awaitedBy(slot, busy).length > 0) {
      isHeldBack = true;
      continue;
    }
    next.push(slot);
    busy.add(slot);
  }
  if (isHeldBack) askAgainLater(state, service);
  return next;
}

const ASK_MS_PER_MEMBER = 100;
const MIN_ASK_MS = 500;

/**
 * The budget also depends on time and on other services, whose rows do not wake this one. Each question reads
 * all members, so those of a large cluster ask less often.
 */
function askAgainLater(state: State, service: Service): void {
  const waitMs = Math.max(MIN_ASK_MS, ASK_MS_PER_MEMBER * otherClusterMembers(state, service).length);
  state.atRest.delete(service.id);
  scheduleEvaluation(state, service.id, state.now + waitMs);
}

const runsOldTask = (state: State, { id, generation }: Service): boolean =>
  claimsOfHost(state, state.self).some(
    ({ row, body }) => row.group < generation && hasWon(body) && slotService(row.id) === id,
  );

interface Watched {
  views: readonly SlotView[];
  policy: UpdatePolicy;
  watch: UpdateWatch;
}

/** Returns true if the update counts this slot as one that is being replaced. */
function isBusy(
  state: State,
  service: Service,
  { policy, watch }: Watched,
  view: SlotView,
  allowed: ReadonlySet<Slot>,
): boolean {
  const isNew = allowed.has(view.slot) || view.older.length === 0 || view.holder !== undefined;
  if (isNew && !isMoved(state, view)) return isOnItsWay(state, service, view);
  return (
    allowed.has(view.slot) &&
    (!watch.isProven || isNewlyHealthy(state, service, watch, view.slot, policy.delayMs))
  );
}

/** Records that all tasks have the wanted version, once none of them is watched for failures any more. */
function noteComplete(state: State, service: Service, { views, watch }: Watched): void {
  // Write no floor while an older generation is wanted again, as after a rollback. The floor would void its
  // claims.
  const isAlike = views.some(({ holder }) => holder && service.alike.includes(holder.row.group));
  if (isAlike || isRolloutComplete(state.table, service.id, service.generation)) return;
  // The floor voids the old memory figures. Without a new one, waiting replicas would seem to fit anywhere.
  const isMeasured = views.some(({ holder }) => holder && measuredMemory(holder.body) !== undefined);
  const isSettled = (view: SlotView): boolean =>
    isMoved(state, view) || (isMeasured && isWaitingAddedReplica(state, service, view.slot));
  if (!views.every(isSettled)) return;
  if (views.some(({ slot }) => isSlotFallingBack(state, service, slot))) return;
  const isWatched = ({ slot }: SlotView): boolean =>
    isNewlyHealthy(state, service, watch, slot, watch.isProven ? watch.laterMs : watch.firstMs);
  if (views.some(isWatched)) return;
  writeRollout(state, service, { slots: [], floor: service.generation, completedAt: Math.floor(state.wall) });
}

/** Records which new tasks have failed. */
function noteFailures(state: State, service: Service, { views, policy, watch }: Watched): UpdateFailures {
  if (policy.onFailure === 'wait') forgetRecovered(state, service, watch);
  const known = updateFailures(state, service);
  const news = views
    // The claim of another host may still show a failure that `forgetRecovered` would forget again at once.
    .filter(
      ({ slot }) =>
        !known.slots.has(slot) &&
        (policy.onFailure !== 'wait' || isNewTaskUnrecovered(state, service, watch, slot)),
    )
    .map((view) => ({ slot: view.slot, why: whyNewTaskFailed(state, service, watch, view) }))
    .filter(({ why }) => why !== null);
  const [first] = news;
  if (!first) return known;
  const slots = [...known.slots, ...news.map(({ slot }) => slot)];
  const why = known.why ?? elideMiddle(first.why ?? '', MAX_CLAIM_TEXT);
  const isHostless =
    known.why === null ? isHostlessTooLong(state, service, watch, first.slot) : known.isHostless;
  const config = updateConfigStamp(state.table, service);
  writeRollout(state, service, { failed: { config, slots, why, isHostless: isHostless || undefined } });
  return { ...known, slots: new Set(slots), why, isHostless };
}

/** Without a failure action a failure counts only until its task has recovered. */
function forgetRecovered(state: State, service: Service, watch: UpdateWatch): void {
  const own = ownUpdate(state, service);
  if (own?.generation !== service.generation || own.failed?.config !== watch.config) return;
  const slots = own.failed.slots.filter((slot) => isNewTaskUnrecovered(state, service, watch, slot));
  if (!sameValue(slots, own.failed.slots))
    writeRollout(state, service, { failed: slots.length > 0 ? { ...own.failed, slots } : undefined });
}

/**
 * Returns true if there are claims of an older generation: an update is under way, or its end is not recorded
 * yet.
 */
export function hasOlderClaims(state: State, service: Service): boolean {
  return entriesOfService(state.table, service.id).some(
    ({ row }) => row.kind === 'claim' && row.group < service.generation,
  );
}

/**
 * Returns true once the new container of a slot is healthy and the old containers are gone. Old containers on
 * stalled or down hosts are ignored, since those hosts cannot stop them now (rule C22). An old container that
 * a rollback may still restart is not gone yet (rule D8).
 */
const isMoved = (state: State, { slot, holder, older }: SlotView): boolean =>
  isHealthy(holder?.body) &&
  older.every(({ row }) => lacksAgentOrEngine(state, row.origin)) &&
  (lacksAgentOrEngine(state, holder.row.origin) || !holderMayRollBack(state, { slot, holder }));

/**
 * Returns true if the update must wait for this slot before it goes on to the next. A slot that no host can
 * take, as for lack of capacity or a free port, does not delay the other slots.
 */
function isOnItsWay(state: State, service: Service, { slot, holder, blocked }: SlotView): boolean {
  // A stalled host keeps the slot until other hosts may take it.
  if (holder) return state.now < claimStatus(state, holder).opensAt;
  if (blocked) return true;
  // Ignore pauses after failures. Otherwise a version that always fails would replace one task after the
  // other (rule P8).
  return eligibleHosts(state, service, slot, 'pause').length > 0 || awaitsLeader(state, slot);
}

/** Returns true if the slot's leader is about to get a host, which then takes this slot too (rule C40). */
function awaitsLeader(state: State, slot: Slot): boolean {
  const leader = colocationLeader(state, slot);
  const service = leader === slot ? undefined : state.services.get(slotService(leader));
  if (!service || !isSlotDesired(state, service, leader)) return false;
  const view = viewSlot(state, service, leader);
  if (view.holder || hasNewTaskFailed(state, service, leader)) return false;
  return (view.open || !isUpdateHeld(state, service)) && isOnItsWay(state, service, view);
}

/** Returns true if the update has paused or waits for that of another service, which may last for ever. */
function isUpdateHeld(state: State, service: Service): boolean {
  const { slots, isOfRequests } = updateFailures(state, service);
  const isPaused = isOfRequests || isUpdatePaused(service, slots.size, service.slots.length);
  return isPaused || blockingUpdate(state, service) !== null;
}

/** Writes that these slots may move to the wanted generation. */
function allow(state: State, service: Service, next: readonly Slot[], more: Partial<RolloutBody> = {}): void {
  const own = ownUpdate(state, service);
  const slots = own?.generation === service.generation ? own.slots : [];
  writeRollout(state, service, { slots: [...slots, ...next], ...more });
}

const ownUpdate = ({ table, self }: State, { id }: Service): RolloutBody | undefined =>
  bodyByOrigin(table, 'rollout', id, 'update', self);

/** Changes the row of this host about the update. A floor makes all older claims void (rule C21). */
export function writeRollout(state: State, service: Service, patch: Partial<RolloutBody>): void {
  const own = ownUpdate(state, service);
  const { generation } = service;
  const body = own?.generation === generation ? own : nextUpdate(state, service, own);
  writeRow(state, 'rollout', service.id, 'update', { ...body, ...patch });
}

/** Keeps what outlasts an update. */
function nextUpdate(
  { table }: State,
  { id, generation }: Service,
  own: RolloutBody | undefined,
): RolloutBody {
  const failed = own ? generationsFailingRequests(own).filter((one) => one > generationFloor(table, id)) : [];
  const failedBefore = failed.length > 0 ? failed : undefined;
  return { generation, slots: [], floor: own?.floor ?? '', back: own?.back, runs: own?.runs, failedBefore };
}
