/** Asks for a run of a scheduled job now. The request is due like a tick, so the auction places it. */

import type { Failure } from '../contract/errors.ts';
import type { JobRequested } from '../contract/jobs.ts';
import { specifiedSlots } from '../placement/slots.ts';
import { jobInfo } from '../queries/jobs.ts';
import { runsOf } from '../schedules/runs.ts';
import { jobTime } from '../schedules/ticks.ts';
import { findService, isFailure } from '../services/find.ts';
import { isAtStop, isGlobal } from '../services/read.ts';
import { RUN_NOW_GROUP } from '../services/schedule.ts';
import { writeGroup } from '../services/write.ts';
import { failure } from '../shared/errors.ts';
import { stoppedText } from '../shared/stopped.ts';
import type { State } from '../state.ts';
import { hlcWall, isoText } from '../time.ts';

export function runJob(state: State, given: string): JobRequested | Failure {
  const service = findService(state, given);
  if (isFailure(service)) return service;
  const { id, name } = service;
  const job = jobInfo(state, service);
  if (!job)
    return failure('BAD_REQUEST', `${name} has no schedule: \`shoal run ${name}\` runs its command once`);
  if (isAtStop(service)) return failure('NOT_RUNNING', stoppedText(name));
  if (specifiedSlots(state, service).length === 0) {
    const why = isGlobal(service.spec)
      ? 'no active host meets its constraints'
      : `\`shoal scale ${name}=1\` gives it one`;
    return failure('BAD_REQUEST', `${name} has no tasks: ${why}`);
  }
  if (job.isRunning) return failure('BUSY', `${name} is running, and runs never overlap: wait for its end`);
  const now = jobTime(state);
  // A request counts only if it is later than the deploy and the last run, whose clocks may have been ahead.
  const at = Math.max(now, hlcWall(state.meta.hlc), (runsOf(state, service, now)[0]?.at ?? 0) + 1);
  writeGroup(state, id, RUN_NOW_GROUP, at);
  return { service: name, id, scheduledAt: isoText(at) };
}
