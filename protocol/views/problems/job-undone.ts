/** An undo or a restore has lost the work of a job, and the release that needs it still runs (rule J10). */

import { isRolledBack, runsOf } from '../../auction/standby/repeat-jobs.ts';
import { manualFix } from '../../base/words/fixes.ts';
import { lostWorkOf, recordedLosses } from '../../model/volumes/lost-work.ts';
import type { ServiceReport } from '../queries/services.ts';
import { type Check, shoal } from './finding.ts';

export const jobUndone: Check<ServiceReport> = (state, { service }) => {
  if (recordedLosses(state, service).length === 0 || isRolledBack(state, service)) return null;
  const volumes = lostWorkOf(state, service, runsOf(state, service)).map(({ volume }) => volume);
  if (volumes.length === 0) return null;
  const command = shoal('update', '--force', service.name);
  return {
    kind: 'job-undone',
    severity: 'warning',
    text: `the data may lack the work of the job ${service.name}`,
    cause: `an undo or a restore has replaced the data of ${volumes.sort().join(', ')} since the job ran`,
    done: 'shoal does not repeat the job, in case it damaged the data',
    fixes: [
      { command, does: 'runs the job again', loses: null },
      manualFix('deploy a version that fits the data'),
    ],
    command: shoal('logs', service.name),
  };
};
