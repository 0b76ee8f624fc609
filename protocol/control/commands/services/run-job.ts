/** Asks for a run of a scheduled job now. The request is due like a tick, so the auction places it. */

import { specifiedSlots } from '../../../auction/slots/slots.ts';
import type { Failure } from '../../../base/contract/errors.ts';
import type { JobRunReceipt } from '../../../base/contract/jobs.ts';
import { failure } from '../../../base/failures/errors.ts';
import type { State } from '../../../base/state.ts';
import { shoalCommand } from '../../../base/text/shell-word.ts';
import { hlcWall, isoText } from '../../../base/time.ts';
import { stoppedMessage } from '../../../base/words/stopped.ts';
import { clampToPast } from '../../../membership/verdict/past.ts';
import { scheduledRuns } from '../../../model/schedules/runs.ts';
import { scheduleNow } from '../../../model/schedules/ticks.ts';
import { findService, isFailure } from '../../../model/services/find.ts';
import { isGlobal, isStopped } from '../../../model/services/read.ts';
import { RUN_NOW_GROUP } from '../../../model/services/schedule.ts';
import { writeGroup } from '../../../model/services/write.ts';
import { jobInfo } from '../../../views/queries/jobs.ts';

export function requestJobRun(state: State, given: string): JobRunReceipt | Failure {
  const service = findService(state, given);
  if (isFailure(service)) return service;
  const { id, name } = service;
  const job = jobInfo(state, service);
  if (!job)
    return failure(
      'BAD_REQUEST',
      `${name} has no schedule: \`${shoalCommand('run', name)}\` runs its command once`,
    );
  if (isStopped(service)) return failure('NOT_RUNNING', stoppedMessage(name));
  if (specifiedSlots(state, service).length === 0) {
    const why = isGlobal(service.spec)
      ? 'no active host meets its constraints'
      : `add one with \`${shoalCommand('scale', `${name}=1`)}\``;
    return failure('BAD_REQUEST', `${name} has no tasks: ${why}`);
  }
  if (job.isRunning)
    return failure('BUSY', `${name} is running, and runs never overlap: wait for it to finish`);
  const now = scheduleNow(state);
  // A request counts only if it is later than the deploy and the last run, whose clocks may have been ahead.
  const at = Math.max(
    now,
    clampToPast(state, hlcWall(state.meta.hlc), now),
    (scheduledRuns(state, service, now)[0]?.at ?? 0) + 1,
  );
  writeGroup(state, id, RUN_NOW_GROUP, at);
  return { service: name, id, scheduledAt: isoText(at) };
}
