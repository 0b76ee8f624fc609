/**
 * A host's record of one task of a scheduled job. A host lists its latest ones in its `rollout` row: that row
 * outlives the host, and hosts of all versions drop it with its service (rule J6).
 */

import { MAX_DATE_MS } from '../../base/time.ts';
import { flag, integer, object, oneOf, optional, text } from '../../base/wire/shape.ts';

/** The records of a whole run must fit into one row, since one host may run all its tasks. */
export const MAX_RUN_TASKS = 50;
export const MAX_RUN_TEXT = 150;

const time = integer(0, MAX_DATE_MS);

export const runRecordShape = object({
  /** the tick, or the time of an operator's request: names the run (rule J1) */
  at: time,
  isManual: optional(flag),
  /** index of the slot */
  index: text(40),
  /** number of tasks that the job had when the run began */
  tasks: integer(1),
  container: text(300),
  startedAt: time,
  /** absent while the task runs */
  result: optional(oneOf('succeeded', 'failed', 'timed-out', 'lost')),
  /** absent until the container has ended, which may take a while after the result is known */
  endedAt: optional(time),
  exitCode: optional(integer(-1, 0x7fffffff)),
  why: optional(text(MAX_RUN_TEXT)),
});
type Parsed = ReturnType<typeof runRecordShape>;
export type RunRecord = Pick<Parsed, 'at' | 'index' | 'tasks' | 'container' | 'startedAt'> & Partial<Parsed>;
