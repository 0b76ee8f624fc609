/**
 * The successes of removed jobs with `runs: once`, the oldest first (rule C67). One object holds all of them,
 * so that many removed previews add no objects.
 */
import { integer, list, object, text } from '../../../base/wire/shape.ts';
import { type ObjectType, PLAIN_NAME_RULE } from '../type.ts';

const job = object({
  service: text(),
  endedAt: integer(),
  /** the volumes that have its work, each with the time at which its data began */
  volumes: list(object({ name: text(4_096), createdAt: integer() })),
});

export type RemovedJob = ReturnType<typeof job>;

export const removedJobsType: ObjectType<RemovedJob[]> = {
  type: 'removed-jobs',
  shape: list(job),
  names: PLAIN_NAME_RULE,
  equalNames: 'newer',
  sealedFor: null,
  wakes: 'nothing',
  isSetting: false,
  isInBackups: false,
};
