/**
 * Computes which tasks of a scheduled job are wanted now, from its runs and the clock. So no host has to
 * start a run, and between runs the job is like a service that is scaled to 0 (rules J1 to J3).
 */

import { type Slot, slotIndex } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { hlcOfStamp, hlcWall, type Millis } from '../../base/time.ts';
import { clampToPast } from '../../membership/verdict/past.ts';
import { MAX_RUN_TASKS } from '../../rows/records/run.ts';
import { serviceChangedAt } from '../services/auto-release.ts';
import { SERVICE_GROUPS } from '../services/join.ts';
import { concurrencyOf, isGlobal, isStopped, type Service, stopChangedAt } from '../services/read.ts';
import { hasBegun } from '../services/releases/record.ts';
import { isOnlyForceUpdate, setupOf } from '../services/releases/setup.ts';
import { fieldGroupRow } from '../services/rows.ts';
import { RUN_NOW_GROUP, type Schedule, scheduleOf } from '../services/schedule.ts';
import { leavesTicksToOthers } from './minority.ts';
import { type ScheduledRun, scheduledRuns } from './runs.ts';
import { scheduleNow, ticksAround } from './ticks.ts';

/** A task that is wanted now. */
export interface DueTask extends Pick<ScheduledRun, 'at' | 'isManual' | 'tasks'> {
  slot: Slot;
  /** `running`: a host has begun it. `queued`: other tasks of its run have begun. `due`: none has. */
  stage: 'running' | 'queued' | 'due';
  /** the job has had no run and no end of a task since this time */
  idleSince: Millis;
}

/** `slots`: those that the specification asks for. Each host of a global job keeps the schedule by itself. */
export function dueJobTasks(state: State, service: Service, slots: readonly Slot[]): DueTask[] {
  const tasks = tasksBySchedule(state, service, slots, true);
  if (!tasks.some(beginsByTick) || !leavesTicksToOthers(state, service)) return tasks;
  return tasksBySchedule(state, service, slots, false).filter((task) => !beginsByTick(task));
}

const beginsByTick = ({ stage, isManual }: DueTask): boolean => stage !== 'running' && !isManual;

/** Returns the tick that would be due if this host heard enough other hosts (rule J12). */
export function withheldTick(state: State, service: Service): Millis | undefined {
  if (!service.schedule || !leavesTicksToOthers(state, service)) return undefined;
  return tasksBySchedule(state, service, service.slots, true).find(beginsByTick)?.at;
}

function tasksBySchedule(
  state: State,
  service: Service,
  slots: readonly Slot[],
  countsTicks: boolean,
): DueTask[] {
  const { schedule } = service;
  if (!schedule || isStopped(service)) return [];
  const now = scheduleNow(state);
  const since = scheduledSince(state, service, schedule, (at) => clampToPast(state, at, now));
  const job = { service, schedule, now, since, countsTicks };
  const runs = scheduledRuns(state, service, now);
  if (!isGlobal(service.spec)) return dueAmong(state, job, slots.slice(0, MAX_RUN_TASKS), runs);
  const byHost = Map.groupBy(runs, ({ index }) => index);
  return slots.flatMap((slot) => dueAmong(state, job, [slot], byHost.get(slotIndex(slot)) ?? []));
}

interface Job {
  service: Service;
  schedule: Schedule;
  now: Millis;
  /** ticks and requests before this time do not count */
  since: Millis;
  /** false: only an operator's request begins a run */
  countsTicks: boolean;
}

function dueAmong(state: State, job: Job, slots: readonly Slot[], runs: readonly ScheduledRun[]): DueTask[] {
  const { service, schedule, now, since } = job;
  const concurrency = concurrencyOf(service.spec);
  const last = runs.filter(({ at }) => at === runs[0]?.at);
  const idleSince = Math.max(since, ...last.map(({ at, endedAt = 0 }) => Math.max(at, endedAt)));
  const task = (
    { at, isManual, tasks }: Pick<ScheduledRun, 'at' | 'isManual' | 'tasks'>,
    stage: DueTask['stage'],
  ) => ({
    at,
    isManual,
    tasks,
    stage,
    idleSince,
  });
  const running = runs.filter(({ result }) => result === 'running');
  const [first] = last;
  const queued =
    first && now < first.startedAt + schedule.timeoutMs
      ? slots
          .slice(0, first.tasks)
          .filter((slot) => ![...last, ...running].some(({ index }) => index === slotIndex(slot)))
      : [];
  if (first && running.length + queued.length > 0)
    return [
      ...slots.flatMap((slot) => {
        const run = running.find(({ index }) => index === slotIndex(slot));
        return run ? { slot, ...task(run, 'running') } : [];
      }),
      ...queued
        .slice(0, Math.max(0, concurrency - running.length))
        .map((slot) => ({ slot, ...task(first, 'queued') })),
    ];
  const tick = job.countsTicks ? ticksAround(state.calendar, schedule, now).latest : 0;
  const asked = requestedAt(state, job);
  const at = Math.max(tick > idleSince ? tick : 0, asked > (first?.at ?? 0) ? asked : 0);
  const run = { at, isManual: at === asked || undefined, tasks: slots.length };
  return at === 0 ? [] : slots.slice(0, concurrency).map((slot) => ({ slot, ...task(run, 'due') }));
}

/** Returns the time of the latest run that an operator has asked for; 0: there is none. */
function requestedAt(state: State, { service, schedule, now, since }: Job): Millis {
  const request = fieldGroupRow(state.table, service.id, RUN_NOW_GROUP);
  const at = request?.body.value;
  if (!request || typeof at !== 'number' || !Number.isSafeInteger(at)) return 0;
  // While stamps are ahead, each restart moves `since`, but the stamps keep their order (rule R19).
  const isStampedLater = hlcWall(request.row.hlc) > scheduledSince(state, service, schedule, (time) => time);
  return (at >= since || isStampedLater) && at <= now + state.config.tunables.maxClockSkewMs ? at : 0;
}

/**
 * A tick remains due for this long across an update that keeps the schedule, since its task may still be
 * pulling its image.
 */
const HANDOVER_MS = 60_000;

/**
 * Returns the time from which ticks count: that of the deploy, of a start, or of the scaling that may have
 * ended a pause (rule J2).
 */
function scheduledSince(
  { table }: State,
  service: Service,
  { expression, zone }: Schedule,
  past: (at: Millis) => Millis,
): Millis {
  const deployedAt = past(
    service.back?.at ?? serviceChangedAt(table, service.id, hlcOfStamp(service.generation)),
  );
  const former = service.releases.findLast(
    (one) => hasBegun(one) && !isOnlyForceUpdate(one, setupOf(service.spec)),
  );
  const before = former && scheduleOf(former.task);
  const isKept = before?.expression === expression && before.zone === zone;
  const scaledAt = past(hlcWall(fieldGroupRow(table, service.id, SERVICE_GROUPS.mode)?.row.hlc ?? 0));
  const since = isKept ? Math.max(past(service.createdAt), deployedAt - HANDOVER_MS) : deployedAt;
  return Math.max(since, scaledAt - HANDOVER_MS, past(stopChangedAt(table, service.id)));
}
