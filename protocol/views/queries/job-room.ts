/** Tells ahead of time when a scheduled job runs next, and whether a host could take that run. */

import { candidatesOf } from '../../auction/placement/candidates.ts';
import { nominateAmong } from '../../auction/placement/nominate.ts';
import { specifiedSlots } from '../../auction/placement/slots.ts';
import type { DeployResult } from '../../base/contract/api.ts';
import type { State } from '../../base/state.ts';
import { isGlobal, type Service } from '../../model/services/read.ts';
import { jobInfo } from './jobs.ts';
import { whyNowhere } from './open-task.ts';

/** Returns why no host could take the job's first task. Null if one could, and for other services. */
export function whyNoRun(state: State, service: Service): string | null {
  if (!service.schedule) return null;
  const [slot] = specifiedSlots(state, service);
  if (isGlobal(service.spec)) return slot ? null : 'no active host meets its constraints';
  return slot ? whyNowhere(state, service, nominateAmong(state, candidatesOf(state), service, slot)) : null;
}

/** Adds when a deployed job runs next. A deploy waits for no run, so the note also says if no host could take one. */
export function withRunNote(state: State, result: DeployResult): DeployResult {
  const service = state.services.get(result.id);
  const job = service && jobInfo(state, service);
  if (!job) return result;
  const why = job.isRunning ? null : whyNoRun(state, service);
  const next = job.next
    ? `next run at ${state.calendar.localTime(job.next, job.timezone)} ${job.timezone}`
    : 'no run is scheduled';
  const note = `${job.name}: ${next}${why === null ? '' : `; no host could run it now: ${why}`}`;
  const noted = { ...result, notes: [...(result.notes ?? []), note] };
  const willRun = Boolean(job.next) && why === null;
  return willRun ? { ...noted, infoNotes: [...(result.infoNotes ?? []), note] } : noted;
}
