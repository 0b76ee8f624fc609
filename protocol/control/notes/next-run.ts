import type { DeployResult } from '../../base/contract/api.ts';
import type { State } from '../../base/state.ts';
import { latestSpec } from '../../model/services/parts.ts';
import { scheduleOf } from '../../model/services/schedule.ts';
import { whyJobCannotRun } from '../../views/queries/job-room.ts';
import { jobInfo } from '../../views/queries/jobs.ts';
import { addNotes } from './findings.ts';

/**
 * Adds when a deployed job runs next. A deploy waits for no run, so the note also says if no host could take
 * one.
 */
export function addNextRunNote(state: State, result: DeployResult): void {
  const service = state.services.get(result.id);
  if (!service?.schedule) return;
  // A version that waits for its migration may bring another schedule.
  const schedule = scheduleOf(latestSpec(service).TaskTemplate);
  const job = jobInfo(state, { ...service, schedule });
  if (!job) return;
  const why = job.isRunning ? null : whyJobCannotRun(state, service);
  const next = job.next
    ? `next run at ${state.calendar.localTime(job.next, job.timezone)} ${job.timezone}`
    : 'no run is scheduled';
  const note = `${job.name}: ${next}${why === null ? '' : `; no host could run it now: ${why}`}`;
  const willRun = Boolean(job.next) && why === null;
  addNotes(result, willRun ? 'next-run' : 'no-run', [note]);
}
