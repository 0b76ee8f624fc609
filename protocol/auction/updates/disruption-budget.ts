/**
 * Answers the question before a planned stop: what is left serving, and may this task stop now (rules C80,
 * C81)? It only reads rows and membership, so views can ask too.
 */

import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { isFromSameCommand } from '../../base/time.ts';
import { lacksAgentOrEngine } from '../../membership/verdict/endpoints.ts';
import { clampToPast } from '../../membership/verdict/past.ts';
import { changeAllowsDowntime } from '../../model/services/downtime.ts';
import { hasJobMode, isGlobal, type Service } from '../../model/services/read.ts';
import { monitorTimesOf, updateConfigKeyOf, updatePolicyOf } from '../../model/services/update-policy.ts';
import { hasWon } from '../../rows/records/claim.ts';
import { entriesOf } from '../../rows/records/table.ts';
import { eligibleHosts, singleTaskRequest } from '../candidates/candidates.ts';
import type { ClaimEntry } from '../claims/order.ts';
import { claimStatus } from '../claims/status.ts';
import { fitsOnlyAfterStop } from '../filters/room.ts';
import { countsAsNeverRun } from '../slots/dependencies.ts';
import { replacementInSlot, takesNoRequests } from '../slots/no-requests.ts';
import {
  isUpdatePaused,
  isWantedGeneration,
  rolloutAllowedSlots,
  rolloutAllows,
  updateFailures,
} from '../slots/rollout-rows.ts';
import { desiredSlots, type SlotView, servingClaim } from '../slots/slots.ts';
import { allDependencyIds, otherClusterMembers } from './cluster.ts';
import { isWaitingAddedReplica } from './waiting-replica.ts';

/**
 * A slot that counts against the budget. It belongs to the service itself, or to another member of its
 * cluster.
 */
export interface Disruption {
  slot: Slot;
  /**
   * `down`: it does not serve, and this change is not the cause. `updating`: it has its turn, or comes first.
   */
  cause: 'down' | 'updating';
  /** its host has failed, or has no working agent */
  isHostLost: boolean;
}

interface Budget {
  /** the wanted slots of the service that serve, in whatever version */
  serving: ReadonlySet<Slot>;
  disruptions: readonly Disruption[];
  /**
   * Returns what the slot's task waits for before it is replaced; nothing if that may begin. `busy`: further
   * slots that are being replaced.
   */
  awaitedBy(slot: Slot, busy?: ReadonlySet<Slot>): Disruption[];
}

/** Jobs have no disruption budget, since they serve no requests. */
export const hasDisruptionBudget = (service: Service): boolean =>
  !hasJobMode(service.spec) && !service.schedule;

/** `isInPlace`: the task restarts in its container, so it stops first whatever the service's update order. */
export function disruptionBudget(state: State, service: Service, isInPlace = false): Budget {
  const serving = new Set(desiredSlots(state, service).filter((slot) => servingClaim(state, slot)));
  const disruptions = hasDisruptionBudget(service) ? disruptionsAround(state, service) : [];
  const awaitedBy = (slot: Slot, busy: ReadonlySet<Slot> = new Set()): Disruption[] => {
    if (disruptions.length === 0 || !servingClaim(state, slot)) return [];
    const countsLost = waitsForLostHosts(state, service, slot);
    const counted = disruptions.filter((one) => one.slot !== slot && (countsLost || !one.isHostLost));
    const spent = new Set([...busy, ...counted.map((one) => one.slot)]).size;
    if (spent < updatePolicyOf(service).parallelism) return [];
    return isInPlace || stopsFirstOrLacksRoom(state, service, slot) ? counted : [];
  };
  return { serving, disruptions, awaitedBy };
}

/**
 * Returns the slots whose old task waits for the steward's permission. One that has a holder needs none,
 * since nobody may bid for it.
 */
export function slotsAwaitingUpdate(state: State, service: Service, views: readonly SlotView[]): Slot[] {
  const allowed = rolloutAllowedSlots(state, service);
  return views
    .filter(({ slot, older, holder }) => older.length > 0 && !allowed.has(slot) && holder === undefined)
    .map(({ slot }) => slot);
}

/**
 * Returns what keeps the service's update from replacing any further task; nothing if the budget does not.
 */
export function budgetBlockers(state: State, service: Service, views: readonly SlotView[]): Disruption[] {
  const pending = slotsAwaitingUpdate(state, service, views);
  if (pending.length === 0 || changeAllowsDowntime(state, service)) return [];
  const budget = disruptionBudget(state, service);
  const awaited = pending.map((slot) => budget.awaitedBy(slot));
  return awaited.find((one) => one.length === 0) ?? awaited[0] ?? [];
}

function waitsForLostHosts(state: State, service: Service, slot: Slot): boolean {
  if (isGlobal(service.spec) || updateConfigKeyOf(service) === 'RollbackConfig') return false;
  return !takesNoRequests(state, service, slot);
}

function stopsFirstOrLacksRoom(state: State, service: Service, slot: Slot): boolean {
  const { isStopFirst, makesRoom } = replacementInSlot(state, service, slot);
  if (isStopFirst) return true;
  const item = singleTaskRequest(service, slot);
  if (!makesRoom || item.memoryBytes + item.nanoCpus === 0) return false;
  return eligibleHosts(state, service, slot, 'pause').every((host) => fitsOnlyAfterStop(host, item));
}

function disruptionsAround(state: State, service: Service): Disruption[] {
  const others = otherClusterMembers(state, service);
  const dependencies = others.length > 0 ? allDependencyIds(state, service) : new Set();
  return [service, ...others].flatMap((member) => {
    const isSameChange = isFromSameCommand(member.generation, service.generation);
    const relation = { isSameChange, isDependency: dependencies.has(member.id) };
    const slots = desiredSlots(state, member);
    const failed = updateFailures(state, member).slots;
    // The update settings may ask to go on after failures.
    const isTolerant = isSameChange && !isUpdatePaused(member, failed.size, slots.length);
    return slots.flatMap((slot): Disruption | [] => {
      if (isTolerant && failed.has(slot)) return [];
      const task = servingClaim(state, slot);
      const isInTurn = task && member !== service && hasTurn(state, member, task, relation);
      const isDown = task ? hasJustCrashed(state, task) : hasRun(state, slot);
      if (!isInTurn && !isDown) return [];
      const isHostLost = isOnLostHost(state, slot);
      if (!isHostLost && isWaitingAddedReplica(state, member, slot)) return [];
      const isUpdating = isInTurn || (isSameChange && !isHostLost && isReached(state, member, slot));
      return { slot, cause: isUpdating ? 'updating' : 'down', isHostLost };
    });
  });
}

/** How another cluster member relates to the service whose budget is computed. */
interface Relation {
  isSameChange: boolean;
  isDependency: boolean;
}

/** True if this serving task of another member is about to stop, or is new and still watched for failures. */
function hasTurn(state: State, member: Service, { row, body }: ClaimEntry, relation: Relation): boolean {
  const { isSameChange, isDependency } = relation;
  const slot = row.id;
  const isAllowed = rolloutAllows(state, member, slot);
  if (!isWantedGeneration(state, member, slot, row.group)) return isAllowed || (isSameChange && isDependency);
  // The slot has returned to its former version. The same change would interrupt one member after the other.
  if (row.group !== member.generation) return isAllowed && isSameChange;
  if (!entriesOf(state.table, 'claim', slot).some((old) => old.row.group < row.group)) return false;
  if (isSameChange && updateFailures(state, member).slots.has(slot)) return true;
  const { firstMs } = monitorTimesOf(member, state.config.tunables);
  return state.wall < clampToPast(state, body.since) + firstMs;
}

/**
 * A task in a crash loop serves for moments at a time. It counts as down, so that no other task stops in such
 * a moment.
 */
const hasJustCrashed = (state: State, { body }: ClaimEntry): boolean =>
  (body.attempts ?? 0) > 0 && state.wall < clampToPast(state, body.since) + state.config.tunables.steadyMs;

/** True if the slot's task has run before, unless it is a job or has finished successfully. */
function hasRun({ table }: State, slot: Slot): boolean {
  const runs = entriesOf(table, 'claim', slot).filter(({ body }) => !countsAsNeverRun(body));
  return runs.length > 0 && !runs.some(({ body }) => body.isJob || (body.finished && body.exitCode === 0));
}

function isOnLostHost(state: State, slot: Slot): boolean {
  const held = entriesOf(state.table, 'claim', slot).filter(({ body }) => !countsAsNeverRun(body));
  const isLost = (claim: ClaimEntry): boolean =>
    lacksAgentOrEngine(state, claim.row.origin) || !claimStatus(state, claim).counts;
  return held.some(isLost) && held.every((claim) => isLost(claim) || !hasWon(claim.body));
}

/** True if a host is starting the wanted version in this slot, or may do so. */
const isReached = (state: State, service: Service, slot: Slot): boolean =>
  rolloutAllows(state, service, slot) ||
  entriesOf(state.table, 'claim', slot).some(
    ({ row, body }) => row.group === service.generation && hasWon(body),
  );
