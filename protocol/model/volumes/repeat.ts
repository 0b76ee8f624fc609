/** The order to run a job again, since a failover has brought back data from before its end (rule J10). */

import type { State } from '../../base/state.ts';
import { hlcWall, type Millis } from '../../base/time.ts';
import { integer, list, object, optional, readIfValid, text } from '../../base/wire/shape.ts';
import type { ClaimBody } from '../../rows/records/claim.ts';
import type { Service } from '../services/read.ts';
import { fieldGroupRow } from '../services/rows.ts';
import { setAsideVolumes } from './aside.ts';

/**
 * A group that begins with `Former.` is no part of the specification, so it causes neither a release nor an
 * event.
 */
export const JOB_RERUN_GROUP = 'Former.repeat';

/** A database may keep its last writes in memory, and clocks differ. */
const MARGIN_MS = 60_000;

const shape = object({
  generation: text(80),
  /** Unix ms at which the job had succeeded before; absent: it was under way */
  firstEnd: optional(integer()),
  /** distinguishes the runs after this order from those before it */
  stamp: integer(),
  /** the volumes that the job works on, each with the stamp of its failover */
  taken: list(object({ volume: text(200), stamp: integer() }), 1_000),
});
export type JobRerunOrder = ReturnType<typeof shape>;

/**
 * Returns the order that is in force for the job. A new version ends it, and so does a restore, since the job
 * may have caused the damage that the restore repairs.
 */
export function rerunOrderOf(state: State, job: Service): JobRerunOrder | undefined {
  const stored = fieldGroupRow(state.table, job.id, JOB_RERUN_GROUP)?.body.value;
  const repeat = stored ? readIfValid(shape, stored, JOB_RERUN_GROUP) : undefined;
  if (repeat?.generation !== job.generation) return undefined;
  const restored = setAsideVolumes(state).filter(
    ({ kind, at }) => kind === 'restore' && at > hlcWall(repeat.stamp),
  );
  const isRestored = repeat.taken.some(({ volume }) => restored.some(({ of }) => of === volume));
  return isRestored ? undefined : repeat;
}

export const hasClaimSucceeded = ({ finished, exitCode }: ClaimBody): boolean => finished && exitCode === 0;

/** True for the record of a run whose work a failover has given up. It no longer holds its slot. */
export const isRunLostByFailover = (state: State, job: Service, body: ClaimBody): boolean =>
  hasClaimSucceeded(body) && (body.repeats ?? 0) < (rerunOrderOf(state, job)?.stamp ?? 0);

/** Claims that 0.4 has stored have no `endedAt`. */
export const claimEndedAt = ({ endedAt, since }: ClaimBody): Millis => endedAt ?? since;

/** True if data of the moment `since` may lack the work of this finished run. */
export const mayLackJobWork = (body: ClaimBody, since: Millis): boolean =>
  hasClaimSucceeded(body) && since < claimEndedAt(body) + MARGIN_MS;
