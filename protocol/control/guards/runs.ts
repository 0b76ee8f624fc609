/** Finds an `x-shoal: {runs: ...}` that is misspelled, or that the hosts could not obey (rule C67). */

import { RUNS_FORMS, readRuns } from '../../base/formats/job-runs.ts';
import { ONCE_LABEL, RUNS_LABEL } from '../../base/formats/labels.ts';
import { joinsOf } from '../../model/services/options/joins.ts';
import { scheduleOf } from '../../model/services/schedule.ts';
import { faultsOfEach, type Guard, specsAfterChange } from './change.ts';

export const runsSetting: Guard = (state, change) =>
  faultsOfEach(change, ({ spec }) => {
    const runs = spec.Labels?.[RUNS_LABEL];
    if (runs === undefined) return null;
    if (!readRuns(runs)) return `label ${RUNS_LABEL}: expected ${RUNS_FORMS}, found '${runs}'`;
    if (spec.Labels?.[ONCE_LABEL] !== undefined) return 'x-shoal has both `runs` and `once`: remove `once`';
    if (scheduleOf(spec.TaskTemplate)) return 'x-shoal has both `runs` and `schedule`: remove one of them';
    const joins = specsAfterChange(state, change).flatMap((other) => joinsOf(other));
    if (runs === 'once' && joins.some(({ part, service }) => part === 'volumes' && service === spec.Name))
      return 'a job with `runs: once` keeps no container for the `volumes_from` of another service: share a named volume instead';
    return null;
  });
