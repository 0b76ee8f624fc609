/**
 * Watches the new tasks of an update (rule C28). The steward does that, and each host that still runs an old
 * task. Times are kept only in memory, so after a restart a host measures anew.
 */

import type { HostId } from '../../base/identity.ts';
import type { FailureRecord } from '../../base/reasons/reason.ts';
import type { Slot } from '../../base/slot.ts';
import { type State, scheduleEvaluation } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import { sameValue } from '../../base/wire/same.ts';
import { isEngineGone } from '../../membership/verdict/endpoints.ts';
import type { Service } from '../../model/services/read.ts';
import { type MonitorTimes, monitorTimesOf, updatePolicyOf } from '../../model/services/update-policy.ts';
import { isHealthy } from '../../rows/records/claim.ts';
import type { Generation } from '../../rows/records/generation.ts';
import { entriesOf } from '../../rows/records/table.ts';
import { eligibleHosts } from '../candidates/candidates.ts';
import type { ClaimEntry } from '../claims/order.ts';
import { claimStatus } from '../claims/status.ts';
import { lastFailureText } from '../claims/texts.ts';
import {
  generationRolledBackTo,
  isStateful,
  isUpdateGivenUp,
  rolloutAllowedSlots,
  rolloutAllows,
  slotsStandingBy,
  updateConfigStamp,
  updateFailures,
} from '../slots/rollout-rows.ts';
import { desiredSlots, type SlotView, viewSlot } from '../slots/slots.ts';
import { taskName } from '../slots/task-name.ts';
import { hasEndedBadly } from '../start-order/awaited.ts';
import { hostlessSwitchText, isHostlessSwitch, MAX_HOSTLESS_MS } from './hostless-switch.ts';
import { whyKeptIfUnhealthy } from './left-running.ts';

/** This host's observations of an update. */
export interface UpdateWatch extends MonitorTimes {
  generation: Generation;
  /** settings by which the update is judged */
  config: string;
  slots: Map<Slot, NewTask>;
  /** true once a new task has outlasted the first watch */
  isProven: boolean;
  /** failures that had paused the update before an operator resumed it: only new failures count */
  before: Map<Slot, FailureRecord | undefined>;
  seenAt: Millis;
}

interface NewTask {
  /** when it first became healthy */
  firstAt: Millis | null;
  /** since when its present container is healthy; a job that has ended well counts as healthy for ever */
  upAt: Millis | null;
  /** restarts so far */
  attempts: number;
  /** how long it must run to have recovered from its last failure; 0: it has not failed, or has recovered */
  recoveryMs: Millis;
  /** since when it is to switch volumes, and no host can take it */
  hostlessAt: Millis | null;
}

/** A task that has failed must run twice as long as it did before, up to this time. */
const MAX_RECOVERY_MS = 60_000;

/** Notes how the new tasks fare by now. */
export function watchUpdate(state: State, service: Service, views: readonly SlotView[]): UpdateWatch {
  const config = updateConfigStamp(state.table, service);
  const held = state.watches.get(service.id);
  const isSame = held?.generation === service.generation && held.config === config;
  const watch = isSame ? held : beginWatch(state, service, config, views);
  Object.assign(watch, monitorTimesOf(service, state.config.tunables), { seenAt: state.now });
  state.watches.set(service.id, watch);
  for (const view of views) {
    const task = watchSlot(state, service, watch, view);
    // Containers of this version that have run since before the update need no proof.
    const isAlike = view.holder !== undefined && service.alike.includes(view.holder.row.group);
    watch.isProven ||= isAlike || hasRunFor(state, service, task.upAt, watch.firstMs);
    if (task.recoveryMs > 0 && hasRunFor(state, service, task.upAt, task.recoveryMs)) task.recoveryMs = 0;
  }
  return watch;
}

function beginWatch(state: State, service: Service, config: string, views: readonly SlotView[]): UpdateWatch {
  const { generation } = service;
  const isResumed = entriesOf(state.table, 'rollout', service.id).some(
    ({ body }) => body.generation === generation && body.failed && body.failed.config !== config,
  );
  const failures = isResumed
    ? views.map(({ slot }) => [slot, triesOf(state, service, slot).failed] as const)
    : [];
  const times = monitorTimesOf(service, state.config.tunables);
  return {
    ...times,
    generation,
    config,
    slots: new Map(),
    isProven: false,
    before: new Map(failures),
    seenAt: 0,
  };
}

const UNSEEN_TASK: NewTask = { firstAt: null, upAt: null, attempts: 0, recoveryMs: 0, hostlessAt: null };

function watchSlot(state: State, service: Service, watch: UpdateWatch, view: SlotView): NewTask {
  const { slot, holder } = view;
  const task = watch.slots.get(slot) ?? { ...UNSEEN_TASK };
  watch.slots.set(slot, task);
  task.hostlessAt = isHostlessSwitch(state, service, view) ? (task.hostlessAt ?? state.now) : null;
  const isOverdue = isHostlessTooLong(state, service, watch, slot);
  const body = holder?.row.group === service.generation ? holder.body : undefined;
  const isUp = isHealthy(body) && !hasEndedBadly(body);
  // The count of restarts shows a failure whose row came and went unseen.
  const attempts = Math.max(task.attempts, body?.attempts ?? 0);
  if (attempts > task.attempts || isOverdue || (!isUp && hasNewTaskFailed(state, service, slot))) {
    const ranMs = task.upAt === null ? 0 : state.now - task.upAt;
    const leastMs = Math.max(task.recoveryMs, watch.firstMs, state.config.tunables.steadyMs);
    task.recoveryMs = Math.max(leastMs, Math.min(MAX_RECOVERY_MS, 2 * ranMs));
    task.upAt = null;
  }
  // An excused crash within the task's monitoring period starts that period anew.
  const isMonitored = !watch.isProven || !hasRunFor(state, service, task.firstAt, watch.laterMs);
  if (!isUp && body?.lastFailure?.isExcused && isMonitored) task.firstAt = null;
  task.attempts = attempts;
  task.upAt = !isUp ? null : body.finished ? Number.NEGATIVE_INFINITY : (task.upAt ?? state.now);
  task.firstAt ??= task.upAt;
  return task;
}

/**
 * The steward's note outlasts a reboot or the loss of a host, after which the failed claim counts no more.
 */
export function hasNewTaskFailed(state: State, service: Service, slot: Slot): boolean {
  return triesOf(state, service, slot).failed !== undefined || updateFailures(state, service).slots.has(slot);
}

/** Returns true if `since` is at least `ms` ago, and otherwise schedules an evaluation for that moment. */
function hasRunFor(state: State, service: Service, since: Millis | null | undefined, ms: Millis): boolean {
  if (since === null || since === undefined) return false;
  if (state.now < since + ms) scheduleEvaluation(state, service.id, since + ms);
  return state.now >= since + ms;
}

export const isHostlessTooLong = (state: State, service: Service, watch: UpdateWatch, slot: Slot): boolean =>
  hasRunFor(state, service, watch.slots.get(slot)?.hostlessAt, MAX_HOSTLESS_MS);

/** Returns true if the new task of a slot became healthy less than `ms` ago. */
export function isNewlyHealthy(
  state: State,
  service: Service,
  watch: UpdateWatch,
  slot: Slot,
  ms: Millis,
): boolean {
  const upAt = watch.slots.get(slot)?.upAt ?? null;
  return upAt !== null && !hasRunFor(state, service, upAt, ms);
}

/** Returns true if the new task of a slot has failed, and has not recovered. */
export const isNewTaskUnrecovered = (
  state: State,
  service: Service,
  { slots }: UpdateWatch,
  slot: Slot,
): boolean =>
  (slots.get(slot)?.recoveryMs ?? 0) > 0 &&
  !awaitsUpdateTurn(state, service, slot) &&
  !awaitsEngine(state, service, slot);

/**
 * A pull that has failed on a host whose engine is down says nothing about the release. A failed start might.
 */
function awaitsEngine(state: State, { generation }: Service, slot: Slot): boolean {
  const tries = entriesOf(state.table, 'claim', slot).filter(({ row }) => row.group === generation);
  const isOfEngine = ({ row, body }: ClaimEntry): boolean =>
    body.lastFailure?.reason.kind === 'image-failed' && !body.attempts && isEngineGone(state, row.origin);
  return tries.length > 0 && tries.every(isOfEngine);
}

/**
 * Returns true if a new task has failed and not recovered, unless the service's update settings tolerate
 * that.
 */
export function hasUnrecoveredTask(state: State, service: Service, watch: UpdateWatch): boolean {
  const slots = desiredSlots(state, service);
  const noted = updateFailures(state, service).slots;
  const tolerates =
    updatePolicyOf(service).onFailure !== 'wait' && !isUpdateGivenUp(service, noted.size, slots.length);
  return slots.some(
    (slot) => isNewTaskUnrecovered(state, service, watch, slot) && !(tolerates && noted.has(slot)),
  );
}

/**
 * True if the old task has the slot again, as after a drain was undone. No new task can recover there before
 * the update reaches it.
 */
export function awaitsUpdateTurn(state: State, service: Service, slot: Slot): boolean {
  const { holder, older } = viewSlot(state, service, slot);
  return holder === undefined && older.length > 0 && !rolloutAllows(state, service, slot);
}

/** Returns true while old tasks run on beside their successors, so that they serve again if those fail. */
export function keepsOldTasks(state: State, service: Service): boolean {
  if (updatePolicyOf(service).onFailure === 'continue') return false;
  if (updateFailures(state, service).isOfRequests) return true;
  const held = state.watches.get(service.id);
  const isFresh = held?.generation === service.generation && held.seenAt === state.now;
  const watch = isFresh ? held : watchUpdate(state, service, slotViewsOf(state, service));
  const isMonitored = (slot: Slot): boolean =>
    !hasRunFor(state, service, watch.slots.get(slot)?.upAt, watch.laterMs);
  const overlaps = slotsStandingBy(state, service) !== undefined;
  return (
    !watch.isProven ||
    hasUnrecoveredTask(state, service, watch) ||
    (overlaps &&
      [...rolloutAllowedSlots(state, service)].some(
        (slot) => service.slots.includes(slot) && isMonitored(slot),
      ))
  );
}

export const slotViewsOf = (state: State, service: Service): SlotView[] =>
  desiredSlots(state, service).map((slot) => viewSlot(state, service, slot));

/**
 * Returns why the new task of a slot has failed, or null. For a service with a failure action, failures do
 * not count once the task's watch is over. The failed check of a task that is left running never counts,
 * since a rollback would stop the task (rule C53).
 */
export function whyNewTaskFailed(
  state: State,
  service: Service,
  watch: UpdateWatch,
  { slot, holder, current }: SlotView,
): string | null {
  if (isHostlessTooLong(state, service, watch, slot)) return hostlessSwitchText(state, service, slot);
  const isPutBack = generationRolledBackTo(state, service, slot) !== null && !isStateful(state, service);
  const isLimited = !isPutBack && watch.isProven && updatePolicyOf(service).onFailure !== 'wait';
  if (isLimited && hasRunFor(state, service, watch.slots.get(slot)?.firstAt, watch.laterMs)) return null;
  const { hosts, failed } = triesOf(state, service, slot);
  if (!failed || sameValue(failed, watch.before.get(slot))) return null;
  const isOfCheck = failed.reason.kind === 'unhealthy' || failed.reason.kind === 'never-healthy';
  const isHeld = holder?.row.group === service.generation;
  if (isOfCheck && isHeld && whyKeptIfUnhealthy(state, service, slot) !== null) return null;
  const isLeft = holder === undefined && current.length === 0 && !isPutBack;
  // Another host may still be able to start a task that failed on one host.
  if (isLeft && !isTriedEverywhere(state, service, slot, hosts)) return null;
  return `${taskName(state, slot)} on ${lastFailureText(state, failed)}`;
}

/** The hosts that have failed to run the wanted version in this slot, and the first of their failures. */
function triesOf(
  state: State,
  service: Service,
  slot: Slot,
): { hosts: HostId[]; failed: FailureRecord | undefined } {
  const tries = entriesOf(state.table, 'claim', slot)
    .filter((entry) => entry.row.group === service.generation && claimStatus(state, entry).counts)
    .flatMap((entry) => {
      const failed = failedIn(entry);
      return failed ? [{ host: entry.row.origin, failed }] : [];
    });
  return { hosts: tries.map(({ host }) => host), failed: tries[0]?.failed };
}

/** The failure that a claim shows, unless it is excused or its task has become healthy since. */
function failedIn({ row, body }: ClaimEntry): FailureRecord | undefined {
  if (body.finished && body.exitCode !== 0) {
    const told =
      body.reason?.kind === 'exited' || body.reason?.kind === 'out-of-memory' ? body.reason : undefined;
    return (
      body.lastFailure ?? {
        host: row.origin,
        times: 1,
        reason: told ?? { kind: 'exited', code: body.exitCode },
      }
    );
  }
  return isHealthy(body) || body.lastFailure?.isExcused ? undefined : body.lastFailure;
}

const isTriedEverywhere = (state: State, service: Service, slot: Slot, hosts: readonly HostId[]): boolean =>
  eligibleHosts(state, service, slot, 'pause').every(({ host }) => hosts.includes(host));
