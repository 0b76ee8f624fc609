/**
 * A run of a scheduled job cannot begin, or the last one has not succeeded. The problem lasts until a later
 * run succeeds.
 */

import { specifiedSlots } from '../../auction/slots/slots.ts';
import { slotIndex } from '../../base/slot.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { isoText } from '../../base/time.ts';
import { fixWithoutCommand } from '../../base/words/fixes.ts';
import { dueJobTasks } from '../../model/schedules/due.ts';
import { type ScheduledRun, scheduledRuns } from '../../model/schedules/runs.ts';
import { scheduleNow } from '../../model/schedules/ticks.ts';
import { isGlobal } from '../../model/services/read.ts';
import { jobRunInfo, whySlotWaits } from '../queries/jobs.ts';
import type { ServiceReport } from '../queries/services.ts';
import type { NonEmptyFixes, ProblemCheck } from './finding.ts';

/** A task that is due may take this long to begin. */
const START_MS = 60_000;
/** A task that nothing is known to hinder, such as one that pulls its image, may take this long. */
const SLOW_START_MS = 15 * 60_000;
const SLOW = `it has been due for more than ${SLOW_START_MS / 60_000} minutes`;
const ABOUT = {
  kind: 'job-failed' as const,
  severity: 'warning' as const,
  fixes: [fixWithoutCommand('remove the cause, and wait for the next run')] satisfies NonEmptyFixes,
};

export const jobRunStuckProblem: ProblemCheck<ServiceReport> = (state, { service }) => {
  const { schedule, name } = service;
  if (!schedule) return null;
  const stuck = (cause: string, command: string) => ({
    ...ABOUT,
    text: `the job ${name} cannot start`,
    cause,
    done: 'shoal starts one run as soon as it can',
    command: shoalCommand(command, name),
  });
  const [now, slots] = [scheduleNow(state), specifiedSlots(state, service)];
  if (slots.length === 0 && isGlobal(service.spec))
    return stuck('no active host meets its constraints', 'inspect');
  for (const { slot, stage, at, idleSince } of dueJobTasks(state, service, slots)) {
    if (stage === 'running') continue;
    // Each tick takes the place of the one before, so the wait counts from the first tick that has not run.
    const first = state.calendar.next(schedule.expression, schedule.zone, idleSince) ?? at;
    const dueAt = stage === 'queued' ? idleSince : Math.min(at, first);
    const cause = now - dueAt > START_MS ? whySlotWaits(state, service, slot) : null;
    if (cause !== null) return stuck(cause, 'why');
    if (now - dueAt > SLOW_START_MS) return stuck(SLOW, 'ps');
  }
  return null;
};

const ENDS: Partial<Record<ScheduledRun['result'], string>> = {
  failed: 'has failed',
  'timed-out': 'has timed out',
  lost: 'was interrupted',
};

export const jobRunFailedProblem: ProblemCheck<ServiceReport> = (state, { service }) => {
  if (!service.schedule) return null;
  const ended = scheduledRuns(state, service, scheduleNow(state)).filter(
    ({ result }) => result !== 'running',
  );
  const ofSlots = Map.groupBy(ended, ({ index }) => index);
  const failed = specifiedSlots(state, service)
    .flatMap((slot) => {
      const runs = ofSlots.get(slotIndex(slot)) ?? [];
      // After a partition both sides have a record of the last run.
      return runs.filter(({ at }) => at === runs[0]?.at);
    })
    .find(({ result }) => result !== 'succeeded');
  if (!failed) return null;
  const { host, message } = jobRunInfo(state, service, failed);
  return {
    ...ABOUT,
    text: `the job ${service.name} ${ENDS[failed.result]}`,
    cause: `the run of ${isoText(failed.at)} on ${host}: ${message}`,
    done: 'shoal does not repeat this run, and starts the next one at its scheduled time',
    command: shoalCommand('logs', service.name),
  };
};
