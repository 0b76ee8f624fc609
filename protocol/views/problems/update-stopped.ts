/** An update has paused, waits for a replica that is down, or cannot start a new task. */

import { runsToEnd } from '../../auction/jobs/former-runs.ts';
import type { RollbackOffer } from '../../base/contract/problems.ts';
import type { State } from '../../base/state.ts';
import { manualFix } from '../../base/words/fixes.ts';
import { heldBackText } from '../../base/words/held-back.ts';
import { rollbackFix } from '../../base/words/rollback.ts';
import type { ServiceReport } from '../queries/services.ts';
import { type Check, type Fixes, NEW_VERSION, runsText, severityOf, shoal, taskText } from './finding.ts';
import { isHindered } from './late.ts';
import { rollbackOffer, twoReleasesText } from './way-back.ts';

function adviceOf(state: State, { service, info }: ServiceReport) {
  // If the rollback itself has stopped, another one would lead back to the release that failed.
  const own: RollbackOffer | null = service.back ? null : { type: 'service', name: info.name };
  const rollback = rollbackOffer(state, service) ?? own;
  const isJob = runsToEnd(state, service);
  const stopped = `shoal replaces no more tasks, and ${info.name} ${runsText(info)}${twoReleasesText(state, service)}`;
  const done = isJob ? 'shoal updates no service that waits for this job' : stopped;
  if (!rollback) return { done, fixes: [NEW_VERSION] satisfies Fixes };
  const back = rollbackFix(rollback);
  // Unlike the job's own rollback, that of its stack runs no old migration on the present data.
  const fixes: Fixes =
    isJob && rollback.type === 'service'
      ? [NEW_VERSION, { ...back, does: 'runs the previous version of this job again' }]
      : [back, NEW_VERSION];
  return { done, fixes, rollback };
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
      done: 'shoal continues once enough tasks are running',
      fixes: [
        manualFix('bring back the tasks that are down'),
        {
          command: shoal('update', '--allow-downtime', info.name),
          does: 'goes ahead anyway',
          loses: 'requests while too few tasks run',
        },
      ],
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
