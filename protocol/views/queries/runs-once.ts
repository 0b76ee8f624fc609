/** Finds the services that a rollback or a restore must not run again (rule C51). */

import { isEndOfJob } from '../../auction/jobs/job-files.ts';
import type { State } from '../../base/state.ts';
import { hasJobModeOrIsAwaited } from '../../model/autoupdate/sets.ts';
import type { Service } from '../../model/services/read.ts';
import { entriesOf } from '../../rows/records/table.ts';

/** True for a job, also if only its end shows that it is one. */
export function isJobOrHasEnded({ table }: State, service: Service, all: readonly Service[]): boolean {
  const { spec, slots, schedule } = service;
  const hasEnded = slots
    .flatMap((slot) => entriesOf(table, 'claim', slot))
    .some(({ body }) => isEndOfJob(spec, body));
  return !schedule && (hasEnded || hasJobModeOrIsAwaited(service, all));
}
