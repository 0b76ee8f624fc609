/**
 * Decides what follows when a task has failed or ended here: it is over, other hosts take it, or it starts
 * again after a pause.
 */

import { candidatesOf, singleTaskRequest } from '../../auction/candidates/candidates.ts';
import { crashLoopFailures } from '../../auction/candidates/quarantine.ts';
import type { ClaimEntry } from '../../auction/claims/order.ts';
import { taskFailureText, taskReasonText } from '../../auction/claims/texts.ts';
import { type ClaimWork, setClaimWorkPhase } from '../../auction/claims/work.ts';
import { updateClaim } from '../../auction/claims/write.ts';
import { releaseClaim } from '../../auction/placement/auction.ts';
import { newContainerName } from '../../auction/placement/bid.ts';
import { filterCandidates } from '../../auction/placement/nominate.ts';
import { hasTriedOneOff } from '../../auction/slots/one-off.ts';
import { taskEventFields } from '../../auction/slots/task-name.ts';
import { isCrashExcused } from '../../auction/start-order/excused-crash.ts';
import type { FailureReason, FailureRecord, TaskReason } from '../../base/reasons/reason.ts';
import { claimId, slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { log } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import { emitEvent } from '../../membership/verdict/mesh-event.ts';
import { hostBody } from '../../membership/verdict/view.ts';
import { ownOpenRun } from '../../model/schedules/runs.ts';
import { isOneOff, type Service } from '../../model/services/read.ts';
import { declineHomes } from '../../model/volumes/home.ts';
import {
  CLAIM_PHASE,
  CLAIM_WITHOUT_CONTAINER,
  type ClaimBody,
  MAX_COUNTED_RESTARTS,
} from '../../rows/records/claim.ts';
import { backOffMs, noteTaskFailure, type TaskEndKind } from './failures.ts';
import type { TaskEnd } from './last-exit.ts';
import { lastExitRecord, staysDownOn, volumeInitCrashOf } from './last-exit.ts';
import { endTaskRollbackWindow, rollBackTask } from './put-back.ts';
import { countedRestarts, mayRestart, restartDelayMs, restartPolicyOf } from './restart-policy.ts';
import { awaitsTrial, chooseNextContainer, isFreeFailure, isRefusalToStart } from './revival.ts';
import { endScheduledRun } from './runs.ts';

/**
 * Handles the end or failure of a container. The restart policy may say that the task is over. Other hosts
 * get a task that could not start, or that is in a crash loop here. Any other task starts here again after a
 * pause.
 */
export function handleTaskEnd(
  state: State,
  work: ClaimWork,
  entry: ClaimEntry,
  reason: FailureReason,
  given: TaskEndKind = 'crash',
): void {
  const service = state.services.get(slotService(work.slot));
  if (!service || revertToOldContainer(state, work, reason)) return;
  const policy = restartPolicyOf(service.spec);
  const ranMs = entry.body.container === null || work.startedAt === 0 ? 0 : state.now - work.startedAt;
  const kind = given === 'ended well' && isRefusalToStart(state, work, entry.body, ranMs) ? 'crash' : given;
  if (isFreeFailure(state, service, work, entry.body, { reason, kind, ranMs }))
    return startAgainAtOnce(state, service, work, entry, { reason, kind, ranMs });
  const hasStarted = kind !== 'no start';
  const before = countedRestarts(policy, entry.body.attempts ?? 0, ranMs);
  const isDone = kind === 'ended well' && !mayRestart(policy, 0, 0);
  const isExcused = kind === 'crash' && mayRestart(policy, null, before) && isCrashExcused(state, service);
  if (isDone) endTaskRollbackWindow(state, work);
  else if (!isExcused && rollBackTask(state, service, work, entry, reason)) return;
  // A scheduled task stays on the host that has begun it (rule J1).
  const isOfRun = ownOpenRun(state, service, work.slot) !== undefined;
  // A command of `shoal run` that could not start is over once no other host is left to try it (rule D13).
  const isOver = hasStarted
    ? !mayRestart(policy, kind === 'ended well' ? 0 : null, before)
    : isOfRun || (isOneOff(service) && !canOthersTake(state, service, work));
  if (isOver) {
    // A host that has left stops its containers. Their jobs are cut off, so they must not count as finished
    // (rule D11).
    if (hostBody(state, state.self)?.left) return;
    if (service.schedule) return endScheduledRun(state, service, work, entry, reason);
    // Every user can read a claim, and the last line of a successful job may be a generated password.
    if (kind === 'ended well')
      return finish(state, work, entry, { reason: { kind: 'exited', code: 0 }, lastFailure: undefined });
    const isGivenUp = kind === 'crash' && before > 0;
    const lastFailure = isGivenUp ? { host: state.self, times: before + 1, reason } : undefined;
    return finish(state, work, entry, {
      reason: isGivenUp ? { kind: 'given-up', restarts: before } : reason,
      lastFailure,
    });
  }
  const fillCrash = hasStarted
    ? volumeInitCrashOf(state, service, entry, { reason, kind, ranMs })
    : undefined;
  if (fillCrash && !entry.body.lastExit && staysDownOn(state, service, work.slot, fillCrash.volume))
    return finish(state, work, entry, { reason, fillCrash });
  startAgainOrLeave(state, service, work, entry, { reason, kind, ranMs, before, isExcused, fillCrash });
}

function startAgainAtOnce(
  state: State,
  service: Service,
  work: ClaimWork,
  entry: ClaimEntry,
  end: TaskEnd,
): void {
  log(state, 'warn', `${work.container} has not started again: ${taskReasonText(state, end.reason)}`);
  const next = chooseNextContainer(state, service, work, entry, end);
  startLater(state, service, work, entry, state.now, {
    ...next,
    reason: { kind: 'starts-again', pauseMs: 0 },
  });
}

interface Retry extends TaskEnd {
  /** the restarts that count against the policy so far */
  before: number;
  isExcused: boolean;
  fillCrash: ClaimBody['fillCrash'];
}

function startAgainOrLeave(
  state: State,
  service: Service,
  work: ClaimWork,
  entry: ClaimEntry,
  retry: Retry,
): void {
  const { reason, kind, ranMs, before, isExcused, fillCrash } = retry;
  const policy = restartPolicyOf(service.spec);
  const hasStarted = kind !== 'no start';
  const isOfRun = ownOpenRun(state, service, work.slot) !== undefined;
  const failures = noteTaskFailure(state, claimId(work.slot, work.generation), reason, kind);
  const loop = crashLoopFailures(state, service);
  const keepsFailing = !hasStarted || loop !== undefined;
  const staysHere = isOfRun || awaitsTrial(state, work, entry.body, retry);
  const leaves = !hasStarted || (loop !== undefined && !staysHere && canOthersTake(state, service, work));
  const isLastTry = !mayRestart(policy, null, before + 1);
  const next = leaves ? {} : chooseNextContainer(state, service, work, entry, { ...retry, isLastTry });
  // If an outage ended during a pause, the new container would seem to be the cure.
  const isTrial = !leaves && work.revival?.trial !== undefined;
  const usualMs = isTrial ? 0 : backOffMs(state, failures, kind === 'crash' ? ranMs : 0);
  failures.retryAt = state.now + restartDelayMs(policy, usualMs, keepsFailing);
  const lastFailure: FailureRecord = { host: state.self, times: failures.at.length, loop, reason };
  if (isExcused) lastFailure.isExcused = true;
  const end = { reason, kind, ranMs, retryAt: failures.retryAt };
  const news = {
    crashLoop: loop === undefined ? undefined : lastFailure,
    attempts: hasStarted ? Math.min(MAX_COUNTED_RESTARTS, before + 1) : entry.body.attempts,
    lastFailure,
    ...(hasStarted && {
      lastExit: lastExitRecord(state, service, entry, end),
      fillCrash,
    }),
  };
  const cause = taskFailureText(state, lastFailure);
  emitEvent(state, { kind: 'task.failed', ...taskEventFields(state, work.slot), cause });
  if (!hasStarted) declineHomes(state, service, work.slot);
  if (leaves) return leaveToOthers(state, work, { row: entry.row, body: { ...entry.body, ...news } }, cause);
  const isJob = (kind === 'ended well' && policy === undefined) || undefined;
  const pauseMs = Math.round(failures.retryAt - state.now);
  const pause: TaskReason = { kind: 'starts-again', pauseMs, isJob };
  startLater(state, service, work, entry, failures.retryAt, { ...news, ...next, reason: pause });
}

function leaveToOthers(state: State, work: ClaimWork, entry: ClaimEntry, cause: string): void {
  emitEvent(state, { kind: 'task.quarantined', ...taskEventFields(state, work.slot), cause });
  releaseClaim(state, entry, { kind: 'left-to-others' });
  state.local.work.delete(claimId(work.slot, work.generation));
}

type News = Partial<
  Pick<
    ClaimBody,
    'crashLoop' | 'attempts' | 'lastFailure' | 'lastExit' | 'fillCrash' | 'reason' | 'kept' | 'setAside'
  >
>;

function startLater(
  state: State,
  service: Service,
  work: ClaimWork,
  entry: ClaimEntry,
  at: Millis,
  news: News,
): void {
  // The task takes the name of a kept container only when it starts that one.
  work.container = newContainerName(state, service, work.slot);
  work.address = undefined;
  setClaimWorkPhase(work, 'waiting', at);
  updateClaim(state, entry, {
    ...news,
    run: CLAIM_PHASE.started,
    ...CLAIM_WITHOUT_CONTAINER,
  });
}

function canOthersTake(state: State, service: Service, { slot }: ClaimWork): boolean {
  const { takers } = filterCandidates(candidatesOf(state), singleTaskRequest(service, slot));
  return takers.some(
    ({ host, quarantine }) =>
      host !== state.self &&
      !quarantine.has(service.id) &&
      !(isOneOff(service) && hasTriedOneOff(state, slot, host)),
  );
}

/**
 * Marks the task as finished: its claim keeps the slot and serves nothing. An ended container stays for its
 * output; one that still runs, but is not healthy, is stopped.
 */
function finish(
  state: State,
  work: ClaimWork,
  entry: ClaimEntry,
  why: Pick<ClaimBody, 'reason' | 'lastFailure' | 'fillCrash'>,
): void {
  const seen = state.local.containers.get(work.container);
  const ended = seen?.state === 'exited' ? seen : undefined;
  updateClaim(state, entry, {
    run: CLAIM_PHASE.healthy,
    ran: true,
    finished: true,
    endedAt: state.wall,
    exitCode: ended?.exitCode ?? -1,
    ...why,
    // Name the container here: one that ended at once was never seen running, so the claim does not have it
    // yet.
    ...CLAIM_WITHOUT_CONTAINER,
    ...(ended && { container: ended.name, containerId: ended.id }),
  });
  setClaimWorkPhase(work, 'up');
  if (!ended) state.local.work.delete(claimId(work.slot, work.generation));
}

/** Pause before the next move to another address, since the cause of the failure may pass. */
const PAUSE_MS = 30_000;

/**
 * Switches the task back to its old container if that still runs, and returns true in that case. A task has
 * two containers for a moment when it gets another address, and after `shoal restart`.
 */
function revertToOldContainer(state: State, work: ClaimWork, reason: FailureReason): boolean {
  const { replaces } = work;
  work.replaces = undefined;
  if (replaces === undefined || state.local.containers.get(replaces)?.state !== 'running') return false;
  log(state, 'warn', `${replaces} keeps running, its replacement failed: ${taskReasonText(state, reason)}`);
  work.container = replaces;
  setClaimWorkPhase(work, 'up');
  state.network.movesAt = state.now + PAUSE_MS;
  return true;
}
