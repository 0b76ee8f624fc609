/** Asks for a run of a scheduled job now. The request is due like a tick, so the auction places it. */

import { specifiedSlots } from '../../../auction/slots/slots.ts';
import type { Failure } from '../../../base/contract/errors.ts';
import type { JobRequested } from '../../../base/contract/jobs.ts';
import { failure } from '../../../base/failures/errors.ts';
import type { State } from '../../../base/state.ts';
import { hlcWall, isoText } from '../../../base/time.ts';
import { stoppedText } from '../../../base/words/stopped.ts';
import { pastTime } from '../../../membership/verdict/past.ts';
import { runsOf } from '../../../model/schedules/runs.ts';
import { jobTime } from '../../../model/schedules/ticks.ts';
import { findService, isFailure } from '../../../model/services/find.ts';
import { isAtStop, isGlobal } from '../../../model/services/read.ts';
import { RUN_NOW_GROUP } from '../../../model/services/schedule.ts';
import { writeGroup } from '../../../model/services/write.ts';
import { jobInfo } from '../../../views/queries/jobs.ts';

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
      : `add one with \`shoal scale ${name}=1\``;
    return failure('BAD_REQUEST', `${name} has no tasks: ${why}`);
  }
  if (job.isRunning)
    return failure('BUSY', `${name} is running, and runs never overlap: wait for it to finish`);
  const now = jobTime(state);
  // A request counts only if it is later than the deploy and the last run, whose clocks may have been ahead.
  const at = Math.max(
    now,
    pastTime(state, hlcWall(state.meta.hlc), now),
    (runsOf(state, service, now)[0]?.at ?? 0) + 1,
  );
  writeGroup(state, id, RUN_NOW_GROUP, at);
  return { service: name, id, scheduledAt: isoText(at) };
}
