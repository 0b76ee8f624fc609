/** Says what the update of a service does now, and why, from the rows that all hosts hold. */

import type { ClaimEntry } from '../../auction/claims/order.ts';
import { claimText, taskReasonText } from '../../auction/claims/texts.ts';
import { updateAwaitsPorts } from '../../auction/claims/unhealthy.ts';
import { isForcedUpdate, unfinishedFormerRun } from '../../auction/jobs/former-runs.ts';
import { waitsForReason } from '../../auction/slots/dependencies.ts';
import {
  hasRolledBackSlot,
  holderMayRollBack,
  isStateful,
  isUpdateGivenUp,
  isUpdatePaused,
  rolloutAllowedSlots,
  slotsStandingBy,
  updateFailures,
} from '../../auction/slots/rollout-rows.ts';
import type { SlotView } from '../../auction/slots/slots.ts';
import { taskName } from '../../auction/slots/task-name.ts';
import { unmetDependency } from '../../auction/start-order/awaited.ts';
import { budgetBlockers, type Disruption } from '../../auction/updates/disruption-budget.ts';
import { firstKeptUnhealthy } from '../../auction/updates/left-running.ts';
import { slotViewsOf } from '../../auction/updates/watch.ts';
import type { ServiceInfo } from '../../base/contract/api.ts';
import type { UpdateBlockingTask } from '../../base/contract/services.ts';
import { slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import type { Millis } from '../../base/time.ts';
import { blockedUpdateMessage } from '../../base/words/held-back.ts';
import { clockOffset } from '../../membership/verdict/clocks.ts';
import { clampToPast } from '../../membership/verdict/past.ts';
import { hostName } from '../../membership/verdict/view.ts';
import type { Service } from '../../model/services/read.ts';
import { isStopped } from '../../model/services/read.ts';
import type { NextRelease } from '../../model/services/releases/next.ts';
import { monitorTimesOf, updatePolicyOf } from '../../model/services/update-policy.ts';
import { isIdleSwitch } from '../../model/volumes/switch.ts';
import { hasOlderClaims } from '../../reconcile/containers/rollout.ts';
import { isHealthy } from '../../rows/records/claim.ts';
import { isRolloutComplete } from '../../rows/records/rollout.ts';

type Update = Required<Pick<ServiceInfo, 'update' | 'progress' | 'wentBack' | 'isWatched'>> &
  Pick<ServiceInfo, 'heldBackBy'>;

export function updateProgressInfo(
  state: State,
  service: Service,
  views: readonly SlotView[] = slotViewsOf(state, service),
): Update {
  const about = { wentBack: service.back !== undefined, isWatched: false };
  if (isStopped(service)) return { ...about, update: null, progress: null };
  if (service.next?.spec) return { ...nextInfo(state, service.next), wentBack: false, isWatched: false };
  if (service.schedule || isIdleSwitch(service)) return { ...about, update: null, progress: null };
  const failures = updateFailures(state, service);
  const stopped = (progress: string | null): Update => ({ ...about, update: 'paused', progress });
  if (failures.isOfRequests)
    return stopped(`the update has stopped: ${failures.why}; ${whoServes(state, service, views)}`);
  if (isUpdateGivenUp(service, failures.slots.size, views.length))
    return stopped(`the update has stopped: ${failures.why ?? 'a new task failed'}`);
  if (hasRolledBackSlot(state, service)) return stopped(null);
  const isUpdating = isUnderWay(state, service, views);
  const left = isUpdating ? firstKeptUnhealthy(state, service, views) : undefined;
  if (left) return { ...about, update: 'paused', progress: leftRunningText(state, left) };
  if (isUpdating && isUpdatePaused(service, failures.slots.size, views.length))
    return {
      ...about,
      update: 'paused',
      progress: `the update is waiting for a task that has failed: ${failures.why}`,
    };
  const steps = isUpdating ? stepOf(state, service, views) : undefined;
  // A service that the failed deploy has only restarted has no other version to return to.
  const { isRepeat, verdict } = service.back?.from ?? {};
  const hasReturned = service.back && (!isRepeat || verdict?.isCause);
  const texts = [hasReturned && returnText(service, isUpdating), steps?.text].filter((text) => text);
  return {
    ...about,
    update: isUpdating ? 'updating' : null,
    progress: texts.join('; ') || null,
    isWatched: steps?.isWatched ?? false,
    ...(steps?.heldBackBy && { heldBackBy: steps.heldBackBy }),
  };
}

export const awaitedTaskInfo = (state: State, { slot, cause }: Disruption): UpdateBlockingTask => ({
  name: taskName(state, slot),
  serviceId: slotService(slot),
  isDown: cause === 'down',
});

/** Says what a release waits for (rule C27). */
function nextInfo(state: State, next: NextRelease): Pick<Update, 'update' | 'progress'> {
  const unmet = unmetDependency(state, next);
  if (unmet?.hasFailed)
    return { update: 'paused', progress: `keeps its current version, since ${unmet.service} has failed` };
  const awaited = unmet
    ? taskReasonText(state, waitsForReason(unmet))
    : 'waiting for an operator host to start it';
  return { update: 'updating', progress: `the new version is ${awaited}` };
}

/** Says which tasks take the requests that a release has failed (rule C29). */
function whoServes(state: State, service: Service, views: readonly SlotView[]): string {
  const former = views.filter(({ older }) => older.length > 0).length;
  if (isStateful(state, service)) return 'its new tasks have data, so they keep serving';
  if (former === 0) return 'its old tasks have stopped, so the new ones keep serving';
  return former === views.length
    ? 'the old tasks are serving'
    : `only ${former} of the ${views.length} old tasks are still running, and handle all requests`;
}

function leftRunningText(state: State, { row, body }: ClaimEntry): string {
  const task = `${taskName(state, row.id)} on ${hostName(state, row.origin)}`;
  return `the update continues once ${task} is ${body.isChecked && !updateAwaitsPorts(body) ? 'healthy' : 'listening'}: ${claimText(state, body)}`;
}

const returnText = ({ back }: Service, isOnItsWay: boolean): string =>
  `${isOnItsWay ? 'rolling' : 'rolled'} back to the previous version: ${back?.why}`;

/** True while tasks are being replaced, or the new tasks are still monitored for failures. */
function isUnderWay(state: State, service: Service, views: readonly SlotView[]): boolean {
  if (isRolloutComplete(state.table, service.id, service.generation)) return false;
  if (views.some((view) => view.older.length > 0 || holderMayRollBack(state, view))) return true;
  // No steward records the end of an update that keeps the containers of an equivalent version (rule C23).
  const keepsAlike = views.some(({ holder }) => holder && service.alike.includes(holder.row.group));
  return !keepsAlike && hasOlderClaims(state, service);
}

/** True if the update waits until the slot's new task listens (rules C32, C57). */
function isAwaitedToListen({ holder, older }: SlotView): boolean {
  const { reason, isNotListening } = holder?.body ?? {};
  if (reason?.kind === 'not-healthy-yet') return reason.ports !== undefined;
  return isHealthy(holder?.body) && isNotListening === true && older.some(({ body }) => !body.isNotListening);
}

function formerRunText(state: State, service: Service, { row }: ClaimEntry): string {
  const run = `the previous run on ${hostName(state, row.origin)}`;
  if (isForcedUpdate(state, service)) return `stopping ${run}`;
  return `waiting for ${run} to finish; if it hangs, \`${shoalCommand('update', '--force', service.name)}\` stops it`;
}

function stepOf(
  state: State,
  service: Service,
  views: readonly SlotView[],
): { text: string; isWatched: boolean; heldBackBy?: UpdateBlockingTask[] } {
  const run = unfinishedFormerRun(state, service);
  if (run) return { text: formerRunText(state, service, run), isWatched: false };
  // Waiting for its own new task is the ordinary course of an update.
  const heldBackBy = budgetBlockers(state, service, views)
    .map((one) => awaitedTaskInfo(state, one))
    .filter(({ isDown, serviceId }) => isDown || serviceId !== service.id);
  if (heldBackBy.length > 0) return { text: blockedUpdateMessage(heldBackBy), isWatched: false, heldBackBy };
  const { delayMs } = updatePolicyOf(service);
  const { firstMs, laterMs } = monitorTimesOf(service, state.config.tunables);
  const allowed = rolloutAllowedSlots(state, service);
  const serves = ({ holder }: SlotView): boolean =>
    holder?.row.group === service.generation && isHealthy(holder.body);
  const serving = views.filter(serves);
  const awaited = views.find(isAwaitedToListen);
  if (awaited) {
    // The wait of a rollback ends by itself, so it does not use up the command's timeout.
    const isWatched =
      serves(awaited) && claimAgeMs(state, awaited.holder!) < state.config.tunables.startDeadlineMs;
    return { text: `waiting until the new ${taskName(state, awaited.slot)} is listening`, isWatched };
  }
  const ages = serving.flatMap(({ holder }) =>
    holder && !holder.body.finished ? claimAgeMs(state, holder) : [],
  );
  const isCalm = views.every((view) => serves(view) || (view.older.length > 0 && !allowed.has(view.slot)));
  if (isCalm && ages.length > 0 && ages.every((ms) => ms < firstMs) && serving.length <= allowed.size)
    return { text: `monitoring the first new task for ${seconds(firstMs)}`, isWatched: true };
  const done = serving.filter(({ older }) => older.length === 0).length;
  if (done === views.length || (serving.length === views.length && slotsStandingBy(state, service)))
    return {
      text: `monitoring the new tasks for ${seconds(laterMs)}`,
      isWatched: ages.some((ms) => ms < laterMs),
    };
  const pause = isCalm && delayMs > 0 ? `, waiting ${seconds(delayMs)} after each` : '';
  return { text: `${done} of ${views.length} replaced${pause}`, isWatched: false };
}

/** Returns how long a claim has been as it is, by the clock of its host as far as that is known here. */
export function claimAgeMs(state: State, { row, body }: ClaimEntry): Millis {
  const peer = state.membership.peers.get(row.origin);
  const now = state.wall + ((peer && clockOffset(state, peer)) ?? 0);
  return Math.max(0, Math.round(now - clampToPast(state, body.since, now)));
}

const seconds = (ms: Millis): string => `${Math.round(ms / 100) / 10} s`;
