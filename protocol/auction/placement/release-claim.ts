/**
 * Decides whether this host releases one of its claims, and why. DNS then leaves out the container, which is
 * stopped a moment later (rule C13).
 */

import type { TaskReason } from '../../base/reasons/reason.ts';
import { claimId, slotService } from '../../base/slot.ts';
import { type State, scheduleEvaluation } from '../../base/state.ts';
import { clampToPast } from '../../membership/verdict/past.ts';
import { isShuttingDown } from '../../membership/verdict/shutdown.ts';
import { hostState, isDrained, isEverybodyHeard } from '../../membership/verdict/view.ts';
import { ownOpenRun } from '../../model/schedules/runs.ts';
import { isGlobal, isOneOff, isStopped, type Service } from '../../model/services/read.ts';
import { writesAbandonedCopy } from '../../model/volumes/home.ts';
import { isRunLostByFailover } from '../../model/volumes/repeat.ts';
import { isOnSupersededData } from '../../model/volumes/volume-failover.ts';
import { hasWon, isBidding, isClaimStarting, isHealthy } from '../../rows/records/claim.ts';
import { eligibleHosts, ownCandidateNow, singleTaskRequest } from '../candidates/candidates.ts';
import { type ClaimEntry, compareClaims } from '../claims/order.ts';
import { claimStatus } from '../claims/status.ts';
import { hasTurnedUnhealthy } from '../claims/unhealthy.ts';
import type { ClaimWork } from '../claims/work.ts';
import { filterRefusal } from '../filters/index.ts';
import { isDeployJob, isForcedUpdate } from '../jobs/former-runs.ts';
import { isRunningJob } from '../slots/one-off.ts';
import { isWantedGeneration, mayStartGeneration, serviceAtGeneration } from '../slots/rollout-rows.ts';
import type { SlotView } from '../slots/slots.ts';
import { isGroupLeaderHere } from '../slots/together.ts';
import { isKeptDuringDrain } from '../start-order/leaving-host.ts';
import { releaseReasonOnStop } from '../start-order/stopping.ts';
import { hasDisruptionBudget } from '../updates/disruption-budget.ts';
import { keepsOldTasks } from '../updates/watch.ts';
import { offerSuccessor } from './moves.ts';
import { probeRival } from './rivals.ts';
import { keptSurplusReplicas } from './surplus.ts';

export function reasonToRelease(
  state: State,
  service: Service,
  view: SlotView,
  own: ClaimEntry,
  desired: boolean,
): TaskReason | null {
  // Each further write to data that was given up would be lost, so such a task waits for no successor
  // (rule F5).
  if (!own.body.finished && isOnSupersededData(state, service, view.slot)) return { kind: 'taken-over' };
  const version =
    own.row.group === service.generation ? service : serviceAtGeneration(state, service, own.row.group);
  if (!own.body.finished && writesAbandonedCopy(state, version, view.slot)) return { kind: 'unsuitable' };
  // A scheduled task that has begun runs to its end: on a drained host, in an older version, and beside its
  // twin from a partition.
  const run = hasWon(own.body) ? ownOpenRun(state, service, view.slot) : undefined;
  if (run && (run.result === undefined || !isStopped(service))) return null;
  if (isStopped(service)) return releaseReasonOnStop(state, service, own);
  if (service.schedule) {
    if (!desired) return { kind: 'run-over' };
    if (!isWantedGeneration(state, service, view.slot, own.row.group)) return { kind: 'outdated' };
  }
  // Keep the record of a finished job of a global service. Otherwise this host would run the job again once
  // it is no longer drained.
  const isOfJob = own.body.finished || isRunningJob(service, own.body);
  if (!desired && isOfJob && isGlobal(service.spec) && isDrained(state, state.self)) return null;
  if (!desired && isKeptDuringDrain(state, service, own)) return null;
  if (!desired) return isKeptSurplus(state, service, own) ? null : unwantedSlotReason(state, service);
  if (!isWantedGeneration(state, service, view.slot, own.row.group))
    return replacedByNew(state, service, view, own);
  // The record stays until the job can run again, since a restore or an undo makes it count again (rule J10).
  if (isRunLostByFailover(state, service, own.body))
    return view.open || view.holder ? { kind: 'taken-over' } : null;
  const rival = view.holder;
  // The holder has offered the task to this host, and decides itself which of the two stays (rule C41).
  if (rival && offerSuccessor(state, rival) === own) return null;
  // After an undo this task counts as wanted (rule C23), but a successor that stops first waits for its end.
  if (rival?.body.reason?.kind === 'awaits-end' && own.row.group < rival.row.group)
    return { kind: 'gives-way', to: rival.row.origin };
  if (rival && rival !== own && rival.row.origin !== state.self) return yieldedTo(state, own, rival);
  if (isLeaving(state, own)) return drainedAway(state, service, view, own);
  return overReplicaLimit(state, service, own);
}

const SURPLUS_REVIEW_MS = 500;

/**
 * True if this surplus replica stays for now. Sets a timer, since the answer depends on other slots and
 * services, whose changes do not trigger this slot.
 */
function isKeptSurplus(state: State, service: Service, own: ClaimEntry): boolean {
  if (!keptSurplusReplicas(state, service).includes(own)) return false;
  scheduleEvaluation(state, service.id, state.now + SURPLUS_REVIEW_MS);
  return true;
}

/**
 * Releases a task that is starting beside a surplus replica, if that one is wanted again and the host may not
 * run both (rule C85).
 */
function overReplicaLimit(state: State, service: Service, own: ClaimEntry): TaskReason | null {
  if (!service.spec.TaskTemplate.Placement?.MaxReplicas || !isClaimStarting(own.body)) return null;
  if (hasTurnedUnhealthy(own.body) || !hasDisruptionBudget(service)) return null;
  const host = ownCandidateNow(state, ({ body }) => !isHealthy(body));
  const refusal = filterRefusal(host, singleTaskRequest(service, own.row.id));
  return refusal?.filter === 'replicas' ? { kind: 'refused', text: refusal.reason } : null;
}

/** Returns why the service does not want this slot, or not on this host. */
export function unwantedSlotReason(state: State, service: Service): TaskReason {
  if (isStopped(service)) return { kind: 'stopped' };
  if (!isGlobal(service.spec)) return { kind: 'scaled-down' };
  return { kind: isDrained(state, state.self) ? 'drained' : 'unsuitable' };
}

/**
 * Returns true if this host is drained or shuts down, and still has the task. The task serves until another
 * host has taken over (rule C12).
 */
const isLeaving = (state: State, own: ClaimEntry): boolean =>
  (isDrained(state, state.self) || isShuttingDown(state, state.self)) && claimStatus(state, own).counts;

/**
 * Releases a claim of an older version once the slot's new container serves and the update is trusted
 * (rule C28). Bids of older versions end at once.
 */
function replacedByNew(state: State, service: Service, view: SlotView, own: ClaimEntry): TaskReason | null {
  const isTooLate =
    hasNoContainerYet(state, own) && !mayStartGeneration(state, service, view.slot, own.row.group);
  if (isBidding(own.body) || isTooLate) return { kind: 'outdated' };
  if (own.body.finished) return view.holder ? { kind: 'replaced', by: view.holder.row.origin } : null;
  const next = view.holder;
  if (own.body.isJob && isDeployJob(state, service))
    return isForcedUpdate(state, service) ? { kind: 'gives-way', to: next?.row.origin ?? state.self } : null;
  const newer = servingSuccessorIfSpare(state, view, own);
  if (newer) return { kind: 'replaced', by: newer.row.origin };
  if (next?.body.reason?.kind === 'awaits-end') return { kind: 'gives-way', to: next.row.origin };
  // A claim may still say "healthy" although its host, or its container, has ended.
  if (!isHealthy(next?.body) || !claimStatus(state, next).serves)
    return outrankedByOld(state, service, view, own);
  if (view.older.includes(own) && (isOnlyListener(state, own, next) || keepsOldTasks(state, service)))
    return outrankedByOld(state, service, view, own);
  return { kind: 'replaced', by: next.row.origin };
}

/**
 * Returns a newer task of the slot that serves, if an older one serves too. The oldest is the way back, since
 * it would have ended if a later version had been trusted (rule C96).
 */
function servingSuccessorIfSpare(state: State, view: SlotView, own: ClaimEntry): ClaimEntry | undefined {
  const serving = [...view.current, ...view.older].filter(
    (one) => isHealthy(one.body) && !one.body.isNotListening && claimStatus(state, one).serves,
  );
  const hasWayBack = serving.some(({ row }) => row.group < own.row.group);
  return hasWayBack ? serving.find(({ row }) => row.group > own.row.group) : undefined;
}

/**
 * How long an old container waits for its successor to listen on ports that rule C57 does not demand. It is
 * short, since such a port may be unused.
 */
export const SUCCESSOR_LISTEN_MS = 45_000;

/** True for a while if this container takes connections, and its successor does not yet (rule C32). */
function isOnlyListener(state: State, own: ClaimEntry, { row, body }: ClaimEntry): boolean {
  const service = state.services.get(slotService(row.id));
  // The version that a rollback restores gets as long to start as it had at its deploy.
  const isReturn = body.isNotListening && service?.isRollback;
  const waitMs = isReturn ? state.config.tunables.startDeadlineMs : SUCCESSOR_LISTEN_MS;
  const leftMs = clampToPast(state, body.since) + waitMs - state.wall;
  if (!body.isNotListening || !isHealthy(own.body) || own.body.isNotListening || leftMs <= 0) return false;
  scheduleEvaluation(state, slotService(row.id), state.now + leftMs);
  return true;
}

/**
 * Releases a claim of an older version if another host also runs an old container of the slot, and that claim
 * is the better one. Two can run after a partition or a drain, and one is enough until the update reaches the
 * slot.
 */
function outrankedByOld(state: State, service: Service, view: SlotView, own: ClaimEntry): TaskReason | null {
  const [rival] = view.older
    .filter(({ row, body }) => row.origin !== state.self && isHealthy(body))
    .sort(compareClaims);
  if (!rival) return null;
  const isWorse = isLeaving(state, own) || compareClaims(rival, own) < 0;
  // The later of two old versions has never completed its update, so it may be the one that keeps failing
  // (rule C28).
  if (!isLeaving(state, own) && rival.row.group > own.row.group && keepsOldTasks(state, service)) return null;
  return isWorse ? yieldedTo(state, own, rival) : null;
}

/**
 * Gives way to a better claim on the same slot, but only once that one is healthy and this host has reached
 * its container (rule C10). Otherwise a claim that serves nobody could take a service down.
 */
function yieldedTo(state: State, own: ClaimEntry, rival: ClaimEntry): TaskReason | null {
  // Most lost bids become void without a release (rule C5). Bids of a higher term do not, nor do bids of a
  // host that ran the task before.
  if (isBidding(own.body)) return { kind: 'outbid' };
  if (hasNoContainerYet(state, own)) return { kind: 'too-late', to: rival.row.origin };
  if (!claimStatus(state, own).counts) return null;
  const isRuledOut = own.body.placed === 'leaves';
  if (isRuledOut && rival.body.reason?.kind === 'awaits-end')
    return { kind: 'gives-way', to: rival.row.origin };
  if (!isHealthy(rival.body) || isOnlyListener(state, own, rival) || !isRivalReached(state, rival))
    return null;
  if (isRuledOut) return { kind: 'unsuitable' };
  if (isShuttingDown(state, state.self)) return { kind: 'drained', to: rival.row.origin, isShutdown: true };
  return { kind: isLeaving(state, own) ? 'drained' : 'yielded', to: rival.row.origin };
}

const BEFORE_START = new Set<ClaimWork['phase']>(['awaiting', 'pulling', 'clearing']);

/**
 * Returns true if this host has won the slot but not started a container yet. Then nothing is lost by giving
 * way to another host that won it at the same moment.
 */
function hasNoContainerYet(state: State, own: ClaimEntry): boolean {
  const work = state.local.work.get(claimId(own.row.id, own.row.group));
  return own.body.container === null && work !== undefined && BEFORE_START.has(work.phase);
}

/**
 * Returns true if the published TCP port of the rival has answered this host. A rival without such a port
 * only has to be alive.
 */
export function isRivalReached(state: State, rival: ClaimEntry): boolean {
  if (hostState(state, rival.row.origin) !== 'alive') return false;
  const port = rival.body.ports.find((p) => p.protocol === 'tcp' && p.published > 0);
  if (!port) return true;
  // Remember the answer by container, since a later one may have another port.
  const id = `${claimId(rival.row.id, rival.row.group)}|${rival.row.origin}|${rival.body.container}`;
  if (state.local.reached.get(id)) return true;
  probeRival(state, rival, id, port);
  return false;
}

/**
 * Releases the claim of a drained host at once if no other host can take the task. Otherwise the task serves
 * until another host has taken over (rule C12).
 */
function drainedAway(state: State, service: Service, view: SlotView, own: ClaimEntry): TaskReason | null {
  if (!isDrained(state, state.self)) return null;
  if (isBidding(own.body)) return { kind: 'drained' };
  // A finished job waits until another host takes over its record (rule D11). A command of `shoal run` is run
  // to its end here (rule D13).
  if (own.body.finished || isOneOff(service) || isRunningJob(service, own.body)) return null;
  // The leader of the task's group is still on this host, and has to move first.
  if (isGroupLeaderHere(state, view.slot)) return null;
  // The only host that can take the task may not have been heard yet (rule C3).
  if (!isEverybodyHeard(state)) return null;
  const others = eligibleHosts(state, service, view.slot, 'followers').filter(
    ({ host }) => host !== state.self,
  );
  return others.length === 0 ? { kind: 'drained' } : null;
}
