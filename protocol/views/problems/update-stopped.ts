/** An update has paused, waits for a replica that is down, or cannot start a new task. */

import { runsToEnd } from '../../auction/jobs/former-runs.ts';
import type { Problem } from '../../base/contract/problems.ts';
import type { State } from '../../base/state.ts';
import { goAheadText, heldBackText } from '../../base/words/held-back.ts';
import { rollbackCommand } from '../../base/words/rollback.ts';
import type { ServiceReport } from '../queries/services.ts';
import { type Check, runsText, severityOf, shoal, taskText } from './finding.ts';
import { isHindered } from './late.ts';
import { rollbackOffer, twoReleasesText } from './way-back.ts';

function adviceOf(state: State, { service, info }: ServiceReport): Pick<Problem, 'done' | 'rollback'> {
  const rollback = rollbackOffer(state, service) ?? { type: 'service', name: info.name };
  const cure = `${rollbackCommand(rollback)} or a new version clears this alert`;
  const isJob = runsToEnd(state, service);
  // Unlike the job's own rollback, that of its stack runs no old migration on the present data.
  if (isJob && rollback.type === 'stack')
    return { done: `shoal updates no service that waits for this job: ${cure}`, rollback };
  const caveat = isJob ? ', but the rollback runs the previous version of this job again' : '';
  const done = `shoal replaces no more tasks, and ${info.name} ${runsText(info)}: ${cure}${caveat}`;
  return { done: done + twoReleasesText(state, service), rollback };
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
