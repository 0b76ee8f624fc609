/** A task has ended with an error, and its restart policy allows no further try. */

import { isJob } from '../../model/services/read.ts';
import type { ServiceReport } from '../queries/services.ts';
import { type Check, severityOf, shoal, taskText } from './finding.ts';
import { missingTasks } from './late.ts';

export const jobFailed: Check<ServiceReport> = (_, report) => {
  const { service, info } = report;
  const failed = missingTasks(report).find(
    ({ state, exitCode, isFormer }) => state === 'failed' && exitCode !== null && !isFormer,
  );
  if (!failed) return null;
  const runsOnce = isJob(service.spec) || service.spec.TaskTemplate.RestartPolicy?.Condition === 'none';
  return {
    kind: runsOnce ? 'job-failed' : 'crashing',
    severity: severityOf(info),
    text: `${failed.name} has failed`,
    cause: taskText(failed),
    done: 'shoal does not start it again, because of its restart policy',
    command: shoal('logs', info.name),
  };
};
