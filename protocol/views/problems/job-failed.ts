/** A task has ended with an error, and its restart policy allows no further try. */

import { isJobOrNeverRestarts } from '../../auction/jobs/former-runs.ts';
import { manualFix } from '../../base/words/fixes.ts';
import { rollbackFix } from '../../base/words/rollback.ts';
import { restoreFixes } from '../backups/before-release.ts';
import type { ServiceReport } from '../queries/services.ts';
import { type Check, type Fixes, NEW_VERSION, severityOf, shoal, taskText } from './finding.ts';
import { missingTasks } from './late.ts';
import { releaseFixes } from './way-back.ts';

export const jobFailed: Check<ServiceReport> = (state, report) => {
  const { service, info } = report;
  const failed = missingTasks(report).find(
    ({ state, exitCode, isFormer }) => state === 'failed' && exitCode !== null && !isFormer,
  );
  if (!failed) return null;
  const runsOnce = isJobOrNeverRestarts(state, service);
  const offer = releaseFixes(state, service).rollback;
  // For a job, offer only the rollback of its stack. Its own rollback would run an old migration on the present data.
  const rollback = !runsOnce || offer?.type === 'stack' ? offer : undefined;
  const again = manualFix(
    `if the cause lies elsewhere, remove it and run \`${shoal('update', '--force', info.name)}\``,
  );
  const restores = runsOnce ? restoreFixes(state, service) : [];
  const others: Fixes = [NEW_VERSION, again, ...restores];
  return {
    kind: runsOnce ? 'job-failed' : 'crashing',
    severity: severityOf(info),
    text: `${failed.name} has failed`,
    cause: taskText(failed),
    done: 'shoal does not start it again, because of its restart policy',
    ...(rollback && { rollback }),
    fixes: rollback ? [rollbackFix(rollback), ...others] : others,
    command: shoal('logs', info.name),
  };
};
