/** Older or empty data lacks the work of a job, and the release that needs it still runs (rule J10). */

import { areDependantsRolledBack, currentJobRuns } from '../../auction/standby/repeat-jobs.ts';
import { stackMates } from '../../auction/start-order/dependency-down.ts';
import type { Fix, Problem } from '../../base/contract/problems.ts';
import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { fixWithoutCommand } from '../../base/words/fixes.ts';
import type { Service } from '../../model/services/read.ts';
import { type LostJobWork, outstandingLostWork, recordedLostWork } from '../../model/volumes/lost-work.ts';
import { volumeLabel } from '../../model/volumes/of-slot.ts';
import { newerValuesCause } from '../queries/newer-values.ts';
import type { ServiceReport } from '../queries/services.ts';
import type { ProblemCheck } from './finding.ts';

const missingWork = (state: State, job: Service): LostJobWork[] =>
  recordedLostWork(state, job).length === 0 || areDependantsRolledBack(state, job)
    ? []
    : outstandingLostWork(state, job, currentJobRuns(state, job));

const runAgainFix = ({ name }: Service): Fix => ({
  command: shoalCommand('update', '--force', name),
  does: 'runs the job again',
  loses: null,
});

const SET_AGAIN_FIX = fixWithoutCommand(
  'give the data the present values again, such as the password of a database',
);

/**
 * If a service fails on data that went back after its release, what it has got since then is a likelier cause
 * than the release: the work of a job, a secret or a variable. So those come first, with their fixes.
 */
export function withOlderDataFirst(state: State, service: Service, problem: Problem): Problem {
  const isUndoneSince = (job: Service): boolean =>
    missingWork(state, job).some(({ at }) => at > service.updatedAt);
  const jobs = stackMates(state, service).filter(isUndoneSince);
  const newer = newerValuesCause(state, service);
  if (jobs.length === 0 && !newer) return problem;
  const causes = [
    jobs.length > 0 && `its data may lack the work of the job ${jobs.map(({ name }) => name).join(', ')}`,
    newer?.text,
    problem.cause,
  ];
  const first = [...jobs.map(runAgainFix), ...(newer ? [...newer.fixes, SET_AGAIN_FIX] : [])];
  const others = (problem.fixes ?? []).filter(
    ({ command }) => !command || first.every((fix) => fix.command !== command),
  );
  return { ...problem, cause: causes.filter(Boolean).join('; '), fixes: [...first, ...others] };
}

export const lostJobWorkProblem: ProblemCheck<ServiceReport> = (state, { service }) => {
  const volumes = missingWork(state, service).map(({ volume }) => volumeLabel(state, volume));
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
