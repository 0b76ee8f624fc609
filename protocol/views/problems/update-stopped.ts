/** An update has paused, waits for a replica that is down, or cannot start a new task. */

import { runsToEnd } from '../../auction/jobs/former-runs.ts';
import type { Problem } from '../../base/contract/problems.ts';
import type { State } from '../../base/state.ts';
import { goAheadText, heldBackText } from '../../base/words/held-back.ts';
import type { ServiceReport } from '../queries/services.ts';
import { type Check, runsText, severityOf, shoal, taskText } from './finding.ts';
import { isHindered } from './late.ts';
import { holdsUpDeploy, stackRollbackCommand, twoReleasesText } from './way-back.ts';

function adviceOf(state: State, { service, info }: ServiceReport): Pick<Problem, 'done' | 'rollback'> {
  const { stack } = service;
  // Unlike the job's own rollback, that of its stack runs no old migration on the present data.
  if (stack !== null && holdsUpDeploy(state, service))
    return {
      done: `shoal updates no service that waits for this job: \`${stackRollbackCommand(state, stack)}\` or a new version clears this alert`,
      rollback: { type: 'stack', name: stack },
    };
  const caveat = runsToEnd(state, service)
    ? ', but the rollback runs the previous version of this job again'
    : '';
  return {
    done: `shoal replaces no more tasks, and ${info.name} ${runsText(info)}: \`${shoal('rollback', info.name)}\` or a new version clears this alert${caveat}${twoReleasesText(state, service)}`,
    rollback: { type: 'service', name: info.name },
  };
}

export const updateStopped: Check<ServiceReport> = (state, report) => {
  const { service, info, tasks } = report;
  if (info.update === null) return null;
  if (info.heldBackBy?.some(({ isDown }) => isDown))
    return {
      kind: 'update-stopped',
      severity: severityOf(info),
      text: `the update of ${info.name} is pending`,
      cause: heldBackText(info.heldBackBy),
      done: `shoal continues once enough tasks are running, and ${goAheadText([info.name])}`,
      command: shoal('ps', info.stack ?? info.name),
    };
  const hindered = tasks.find(
    (task) => !task.isFormer && task.message !== null && isHindered(state, service, task),
  );
  const isPaused = info.update === 'paused';
  if (!isPaused && !hindered) return null;
  return {
    kind: 'update-stopped',
    severity: severityOf(info),
    text: `the update of ${info.name} ${isPaused ? 'has stopped' : 'is stuck'}`,
    cause: (isPaused ? info.progress : null) ?? (hindered ? taskText(hindered) : info.message),
    ...adviceOf(state, report),
    command: shoal('ps', info.name),
  };
};
