/**
 * Records that a person has chosen data from before a job's end, so that the volume lacks that job's work
 * (rule J10).
 */

import type { State } from '../../base/state.ts';
import { integer, list, object, readIfValid, text } from '../../base/wire/shape.ts';
import type { ClaimBody } from '../../rows/records/claim.ts';
import type { Service } from '../services/read.ts';
import { fieldGroupRow } from '../services/rows.ts';
import { writeGroup } from '../services/write.ts';
import { claimEndedAt, hasClaimSucceeded } from './repeat.ts';

/**
 * A group that begins with `Former.` is no part of the specification, so it causes neither a release nor an
 * event.
 */
const GROUP = 'Former.lost-work';

/** `at`: Unix ms since which the volume lacks the job's work */
const loss = object({ volume: text(4_096), at: integer() });
const shape = object({ generation: text(80), losses: list(loss, 1_000) });
export type LostJobWork = ReturnType<typeof loss>;

export function recordedLostWork(state: State, job: Service): LostJobWork[] {
  const stored = fieldGroupRow(state.table, job.id, GROUP)?.body.value;
  const record = stored ? readIfValid(shape, stored, GROUP) : undefined;
  return record?.generation === job.generation ? record.losses : [];
}

/** Returns the losses that none of these runs has made up for. */
export const outstandingLostWork = (state: State, job: Service, runs: readonly ClaimBody[]): LostJobWork[] =>
  recordedLostWork(state, job).filter(
    ({ at }) => !runs.some((run) => hasClaimSucceeded(run) && claimEndedAt(run) > at),
  );

export function writeLostWork(state: State, job: Service, losses: LostJobWork[]): void {
  if (losses.length > 0) writeGroup(state, job.id, GROUP, { generation: job.generation, losses });
  else if (recordedLostWork(state, job).length > 0) writeGroup(state, job.id, GROUP, null);
}
