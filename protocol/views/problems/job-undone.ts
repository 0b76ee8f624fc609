/** Older or empty data lacks the work of a job, and the release that needs it still runs (rule J10). */

import { areDependantsRolledBack, currentJobRuns } from '../../auction/standby/repeat-jobs.ts';
import { stackMates } from '../../auction/start-order/dependency-down.ts';
import type { Fix, Problem } from '../../base/contract/problems.ts';
import { causalRoleOf } from '../../base/formats/problem-kinds.ts';
import type { State } from '../../base/state.ts';
import { fixWithoutCommand } from '../../base/words/fixes.ts';
import type { Service } from '../../model/services/read.ts';
import { type LostJobWork, outstandingLostWork, recordedLostWork } from '../../model/volumes/lost-work.ts';
import type { ServiceReport } from '../queries/services.ts';
import { type ProblemCheck, shoalCommand } from './finding.ts';

const missingWork = (state: State, job: Service): LostJobWork[] =>
  recordedLostWork(state, job).length === 0 || areDependantsRolledBack(state, job)
    ? []
    : outstandingLostWork(state, job, currentJobRuns(state, job));

const runAgainFix = ({ name }: Service): Fix => ({
  command: shoalCommand('update', '--force', name),
  does: 'runs the job again',
  loses: null,
});

/**
 * Puts the rerun of jobs first among the fixes. If a service fails on data that was replaced after its
 * release, the missing work of a job is a likelier cause than the release.
 */
export function withJobRerunFixes(state: State, service: Service, problem: Problem): Problem {
  if (!problem.rollback || !['failure', 'answers'].includes(causalRoleOf(problem))) return problem;
  const isUndoneSince = (job: Service): boolean =>
    missingWork(state, job).some(({ at }) => at > service.updatedAt);
  const jobs = stackMates(state, service).filter(isUndoneSince);
  return { ...problem, fixes: [...jobs.map(runAgainFix), ...(problem.fixes ?? [])] };
}

export const lostJobWorkProblem: ProblemCheck<ServiceReport> = (state, { service }) => {
  const volumes = missingWork(state, service).map(({ volume }) => volume);
  if (volumes.length === 0) return null;
  return {
    kind: 'job-undone',
    severity: 'warning',
    text: `the data may lack the work of the job ${service.name}`,
    cause: `older or empty data has replaced that of ${volumes.sort().join(', ')} since the job ran`,
    done: 'shoal does not repeat the job, in case it damaged the data',
    fixes: [runAgainFix(service), fixWithoutCommand('deploy a version that fits the data')],
    command: shoalCommand('logs', service.name),
  };
};
