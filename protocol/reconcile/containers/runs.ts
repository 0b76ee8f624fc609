/** Records the begin and the end of this host's tasks of scheduled jobs, and stops them at their timeout. */

import type { ClaimEntry } from '../../auction/claims/order.ts';
import { taskReasonText } from '../../auction/claims/texts.ts';
import type { ClaimWork } from '../../auction/claims/work.ts';
import { releaseClaim } from '../../auction/placement/auction.ts';
import { dueScheduledTask, specifiedSlots } from '../../auction/slots/slots.ts';
import { taskEventFields } from '../../auction/slots/task-name.ts';
import type { FailureReason } from '../../base/reasons/reason.ts';
import { claimId, type Slot, slotIndex, slotOf, splitClaimId } from '../../base/slot.ts';
import { type State, scheduleEvaluation } from '../../base/state.ts';
import { elideMiddle } from '../../base/text/shorten.ts';
import { isoText, type Millis, nanosToMs } from '../../base/time.ts';
import { claimsOfHost } from '../../membership/verdict/endpoints.ts';
import { emitEvent } from '../../membership/verdict/mesh-event.ts';
import { clampToPast } from '../../membership/verdict/past.ts';
import { dueJobTasks } from '../../model/schedules/due.ts';
import { oldestKeptRunAt, ownOpenRun, ownRuns, scheduledRuns } from '../../model/schedules/runs.ts';
import { scheduleNow, ticksAround } from '../../model/schedules/ticks.ts';
import { isStopped, type Service } from '../../model/services/read.ts';
import type { Schedule } from '../../model/services/schedule.ts';
import { type ClaimBody, hasWon } from '../../rows/records/claim.ts';
import { MAX_RUN_TASKS, MAX_RUN_TEXT, type RunRecord } from '../../rows/records/run.ts';
import { bodyByOrigin } from '../../rows/records/table.ts';
import { writeRow } from '../../rows/records/write.ts';

/** Writes the record of a task before its container starts, so that no host begins it again (rule J1). */
export function beginScheduledRun(state: State, service: Service, { slot, container }: ClaimWork): void {
  const begun = ownOpenRun(state, service, slot);
  if (begun) return patchRun(state, service, begun, { container });
  const due = dueScheduledTask(state, service, slot);
  if (!due) return;
  const now = scheduleNow(state);
  const { at, isManual, tasks } = due;
  const run = { at, isManual, tasks, index: slotIndex(slot), container, startedAt: now };
  const known = scheduledRuns(state, service, now);
  const from = oldestKeptRunAt([{ ...run, host: state.self, result: 'running' }, ...known]);
  const kept = ownRuns(state, service).filter((one) => one.at >= from || one.endedAt === undefined);
  // A floor voids the claims of older versions, so it must wait until none of them runs (rule C21).
  const isIdle = known.every(({ result }) => result !== 'running');
  writeRuns(state, service, [...kept, run].slice(-MAX_RUN_TASKS), isIdle);
}

/**
 * Records how a task has ended, and gives up its slot. A container that still runs, but is not healthy, is
 * stopped.
 */
export function endScheduledRun(
  state: State,
  service: Service,
  work: ClaimWork,
  entry: ClaimEntry,
  reason: FailureReason,
): void {
  const run = ownOpenRun(state, service, work.slot);
  const seen = state.local.containers.get(work.container);
  const ended = seen?.state === 'exited' ? seen : undefined;
  const isWell = reason.kind === 'exited' && reason.code === 0 && !ended?.isHalted;
  const why = ended?.isHalted
    ? 'was stopped so that its volume could be copied'
    : taskReasonText(state, reason);
  if (run) {
    const now = scheduleNow(state);
    // The container may have ended long ago, while the agent was down. Ticks since then are missed, not
    // skipped.
    const endedAt = Math.round((ended?.endedAt ?? 0) + now - state.wall);
    patchRun(state, service, run, {
      result: isWell ? 'succeeded' : 'failed',
      exitCode: ended?.exitCode,
      why: isWell ? undefined : elideMiddle(why, MAX_RUN_TEXT),
      ...(seen?.state !== 'running' && { endedAt: endedAt >= run.startedAt ? Math.min(endedAt, now) : now }),
    });
  }
  // Name the container here: one that ended at once was never seen running.
  giveUp(state, entry, ended && { container: ended.name, containerId: ended.id });
}

function giveUp(state: State, { row, body }: ClaimEntry, patch: Partial<ClaimBody> = {}): void {
  const cleared = { attempts: undefined, lastFailure: undefined, crashLoop: undefined };
  releaseClaim(state, { row, body: { ...body, ...cleared, ...patch } }, { kind: 'run-over' });
  state.local.work.delete(claimId(row.id, row.group));
  state.local.failures.delete(claimId(row.id, row.group));
  state.dirty.works = true;
}

/** A tick that is this near gets a timer, so that its run begins on the second. */
const NEAR_MS = 1_500;

/**
 * Reviews this host's scheduled jobs, once a second. A timer for a distant tick would miss it if the clock is
 * set meanwhile.
 */
export function reviewScheduledRuns(state: State): void {
  const { schedules, isReady, hasInventory } = state.local;
  for (const id of schedules.keys()) if (!state.services.get(id)?.schedule) schedules.delete(id);
  for (const service of state.services.values()) {
    const { schedule, id } = service;
    if (!schedule || !isReady) continue;
    const now = scheduleNow(state);
    const { latest: tick, next } = ticksAround(state.calendar, schedule, now);
    const before = schedules.get(id);
    if (before && tick > before.tick && !isStopped(service)) tellSkipped(state, service, tick);
    for (const run of hasInventory ? ownRuns(state, service) : [])
      if (run.endedAt === undefined) watchRun(state, service, schedule, run, now);
    // A lost run may give way to a due one in the same slot, by time alone.
    const due = dueJobTasks(state, service, specifiedSlots(state, service));
    const wanted = due.map(({ slot, stage }) => `${slot} ${stage}`).join();
    schedules.set(id, { tick, wanted });
    const isNear = next - now < NEAR_MS;
    if (isNear) scheduleEvaluation(state, id, state.now + next - now + state.config.tunables.batchMs);
    if (wanted === before?.wanted && !isNear) continue;
    state.atRest.delete(id);
    state.dirty.services.add(id);
  }
}

function tellSkipped(state: State, service: Service, tick: Millis): void {
  const run = ownRuns(state, service).find(({ endedAt, at }) => endedAt === undefined && at < tick);
  if (!run) return;
  emitEvent(state, {
    kind: 'job.skipped',
    ...taskEventFields(state, slotOf(service.id, run.index)),
    detail: isoText(tick),
    cause: `its run of ${isoText(run.at)} has not finished`,
  });
}

/** Stops a task at its timeout (rule J3), and completes the record of a task that has lost its claim. */
function watchRun(
  state: State,
  service: Service,
  { timeoutMs }: Schedule,
  run: RunRecord,
  now: Millis,
): void {
  const slot = slotOf(service.id, run.index);
  const claim = claimsOfHost(state, state.self).find(({ row, body }) => row.id === slot && hasWon(body));
  if (claim && run.result === undefined) {
    if (isStopped(service)) {
      state.dirty.slots.add(slot);
      return patchRun(state, service, run, { result: 'failed', why: 'was stopped by `shoal stop`' });
    }
    if (now < clampToPast(state, run.startedAt, now) + timeoutMs) return;
    patchRun(state, service, run, { result: 'timed-out', why: `was stopped after ${timeoutMs / 1_000} s` });
    stopIfStarting(state, service, claim);
    giveUp(state, claim);
  } else if (isRunning(state, slot) || awaitsStop(state, run.container)) return;
  else if (run.result !== undefined) patchRun(state, service, run, { endedAt: Math.max(now, run.startedAt) });
  // The end of a lost task is not known, so it counts as having skipped no tick.
  else patchRun(state, service, run, { result: 'lost', endedAt: run.startedAt });
}

/** A container may run although the engine has not answered its start. `sweep.ts` does not know of it. */
function stopIfStarting({ local, config, now }: State, { spec }: Service, { row }: ClaimEntry): void {
  const claim = claimId(row.id, row.group);
  const work = local.work.get(claim);
  if (work?.phase !== 'starting') return;
  const { StopGracePeriod } = spec.TaskTemplate.ContainerSpec;
  const graceMs = StopGracePeriod === undefined ? config.tunables.stopGraceMs : nanosToMs(StopGracePeriod);
  local.ending.set(work.container, { claim, stopAt: now, graceMs, asked: false });
}

const awaitsStop = ({ local }: State, container: string): boolean =>
  local.ending.has(container) && local.containers.get(container)?.state !== 'exited';

const isRunning = ({ local }: State, slot: Slot): boolean =>
  [...local.containers.values()].some(
    ({ state, claim }) => state === 'running' && splitClaimId(claim).slot === slot,
  );

function patchRun(state: State, service: Service, run: RunRecord, patch: Partial<RunRecord>): void {
  const after = { ...run, ...patch };
  const runs = ownRuns(state, service).map((one) => (one.container === run.container ? after : one));
  writeRuns(state, service, runs, false);
  if (patch.result === undefined) return;
  const about = taskEventFields(state, slotOf(service.id, run.index));
  emitEvent(state, { kind: 'job.ended', ...about, detail: patch.result, cause: patch.why ?? null });
}

function writeRuns(state: State, service: Service, runs: readonly RunRecord[], raisesFloor: boolean): void {
  const own = bodyByOrigin(state.table, 'rollout', service.id, 'update', state.self);
  writeRow(state, 'rollout', service.id, 'update', {
    ...(own ?? { generation: '', slots: [], floor: '' }),
    ...(raisesFloor && { floor: service.generation }),
    runs: [...runs],
  });
}
