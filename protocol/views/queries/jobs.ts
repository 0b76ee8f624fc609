/** Scheduled jobs as the API shows them. */

import { specifiedSlots } from '../../auction/slots/slots.ts';
import { taskName } from '../../auction/slots/task-name.ts';
import type { JobInfo, JobRun } from '../../base/contract/jobs.ts';
import { type Slot, slotOf } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { isoText } from '../../base/time.ts';
import { hostName } from '../../membership/verdict/view.ts';
import { dueTasks } from '../../model/schedules/due.ts';
import { oldestKept, type Run, runsOf } from '../../model/schedules/runs.ts';
import { jobTime, ticksAround } from '../../model/schedules/ticks.ts';
import { isAtStop, isGlobal, type Service } from '../../model/services/read.ts';
import { tasksOfSlot } from './tasks.ts';

export const listJobs = (state: State): JobInfo[] =>
  [...state.services.values()]
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .flatMap((service) => jobInfo(state, service) ?? []);

/** Null if the service has no schedule. */
export function jobInfo(state: State, service: Service): JobInfo | null {
  const { id, name, stack, schedule } = service;
  if (!schedule) return null;
  const now = jobTime(state);
  const slots = specifiedSlots(state, service);
  const due = dueTasks(state, service, slots);
  const waiting = due.find(({ stage }) => stage !== 'running');
  const runs = runsOf(state, service, now);
  const { next } = ticksAround(state.calendar, schedule, now);
  const isPaused = isAtStop(service) || (slots.length === 0 && !isGlobal(service.spec));
  const from = oldestKept(runs);
  return {
    id,
    name,
    stack,
    schedule: schedule.expression,
    timezone: schedule.zone,
    timeoutMs: schedule.timeoutMs,
    next: Number.isFinite(next) && !isPaused ? isoText(next) : null,
    isRunning: runs.some(({ result }) => result === 'running') || due.some(({ stage }) => stage === 'queued'),
    waiting: waiting
      ? { scheduledAt: isoText(waiting.at), why: whyWaiting(state, service, waiting.slot) }
      : null,
    runs: runs.filter(({ at }) => at >= from).map((run) => jobRun(state, service, run)),
  };
}

export const whyWaiting = (state: State, service: Service, slot: Slot): string | null =>
  tasksOfSlot(state, service, slot, true).find(({ message }) => message !== null)?.message ?? null;

const UNSAID: Partial<Record<Run['result'], string>> = {
  lost: 'its host, or the container engine there, failed or restarted during the run',
  'timed-out': 'its host has not reported its result',
};

export const jobRun = (state: State, { id }: Service, run: Run): JobRun => ({
  scheduledAt: isoText(run.at),
  isManual: run.isManual === true,
  task: taskName(state, slotOf(id, run.index)),
  host: hostName(state, run.host),
  hostId: run.host,
  container: run.container,
  startedAt: isoText(run.startedAt),
  endedAt: run.endedAt === undefined || run.result === 'lost' ? null : isoText(run.endedAt),
  result: run.result,
  exitCode: run.exitCode ?? null,
  message: run.why ?? UNSAID[run.result] ?? null,
});
