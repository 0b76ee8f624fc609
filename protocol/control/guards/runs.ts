/** Finds an `x-shoal: {runs: ...}` that is misspelled, or that the hosts could not obey (rule C67). */

import { RUN_POLICY_SYNTAX, readRunPolicy } from '../../base/formats/job-runs.ts';
import { RUN_ONCE_LABEL, RUN_POLICY_LABEL } from '../../base/formats/labels.ts';
import { containerJoins } from '../../model/services/options/joins.ts';
import { scheduleOf } from '../../model/services/schedule.ts';
import { type ChangeGuard, faultsPerService, specsAfterChange } from './change.ts';

export const runPolicyGuard: ChangeGuard = (state, change) =>
  faultsPerService(change, ({ spec }) => {
    const runs = spec.Labels?.[RUN_POLICY_LABEL];
    if (runs === undefined) return null;
    if (!readRunPolicy(runs))
      return `label ${RUN_POLICY_LABEL}: expected ${RUN_POLICY_SYNTAX}, found '${runs}'`;
    if (spec.Labels?.[RUN_ONCE_LABEL] !== undefined)
      return 'x-shoal has both `runs` and `once`: remove `once`';
    if (scheduleOf(spec.TaskTemplate)) return 'x-shoal has both `runs` and `schedule`: remove one of them';
    const joins = specsAfterChange(state, change).flatMap((other) => containerJoins(other));
    if (runs === 'once' && joins.some(({ part, service }) => part === 'volumes' && service === spec.Name))
      return 'a job with `runs: once` keeps no container for the `volumes_from` of another service: share a named volume instead';
    return null;
  });
