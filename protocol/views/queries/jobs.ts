/** Scheduled jobs as the API shows them. */

import { specifiedSlots } from '../../auction/slots/slots.ts';
import { taskName } from '../../auction/slots/task-name.ts';
import type { JobInfo, JobRun } from '../../base/contract/jobs.ts';
import { type Slot, slotOf } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { isoText } from '../../base/time.ts';
import { hostName, sortedNames } from '../../membership/verdict/view.ts';
import type { DueTask } from '../../model/schedules/due.ts';
import { dueJobTasks, withheldTick } from '../../model/schedules/due.ts';
import { unheardHosts } from '../../model/schedules/minority.ts';
import { oldestKeptRunAt, type ScheduledRun, scheduledRuns } from '../../model/schedules/runs.ts';
import { scheduleNow, ticksAround } from '../../model/schedules/ticks.ts';
import { isGlobal, isStopped, type Service } from '../../model/services/read.ts';
import { tasksOfSlot } from './tasks.ts';

export const listJobs = (state: State): JobInfo[] =>
  [...state.services.values()]
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .flatMap((service) => jobInfo(state, service) ?? []);

/** Null if the service has no schedule. */
export function jobInfo(state: State, service: Service): JobInfo | null {
  const { id, name, stack, schedule } = service;
  if (!schedule) return null;
  const now = scheduleNow(state);
  const slots = specifiedSlots(state, service);
  const due = dueJobTasks(state, service, slots);
  const runs = scheduledRuns(state, service, now);
  const { next } = ticksAround(state.calendar, schedule, now);
  const isPaused = isStopped(service) || (slots.length === 0 && !isGlobal(service.spec));
  const from = oldestKeptRunAt(runs);
  return {
    id,
    name,
    stack,
    schedule: schedule.expression,
    timezone: schedule.zone,
    timeoutMs: schedule.timeoutMs,
    next: Number.isFinite(next) && !isPaused ? isoText(next) : null,
    isRunning: runs.some(({ result }) => result === 'running') || due.some(({ stage }) => stage === 'queued'),
    waiting: waitingRunOf(state, service, due),
    runs: runs.filter(({ at }) => at >= from).map((run) => jobRunInfo(state, service, run)),
  };
}

function waitingRunOf(state: State, service: Service, due: readonly DueTask[]): JobInfo['waiting'] {
  const task = due.find(({ stage }) => stage !== 'running');
  if (task) return { scheduledAt: isoText(task.at), why: whySlotWaits(state, service, task.slot) };
  const tick = withheldTick(state, service);
  return tick === undefined ? null : { scheduledAt: isoText(tick), why: whyTickIsWithheld(state) };
}

export const whyTickIsWithheld = (state: State): string =>
  `most hosts do not answer (${shortList(sortedNames(state, unheardHosts(state)))}), and may have run the job`;

export const whySlotWaits = (state: State, service: Service, slot: Slot): string | null =>
  tasksOfSlot(state, service, slot, true).find(({ message }) => message !== null)?.message ?? null;

const UNSAID: Partial<Record<ScheduledRun['result'], string>> = {
  lost: 'its host, or the container engine there, failed or restarted during the run',
  'timed-out': 'its host has not reported its result',
};

export const jobRunInfo = (state: State, { id }: Service, run: ScheduledRun): JobRun => ({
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
