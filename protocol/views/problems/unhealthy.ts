/** A task fails its health check, and its container runs on (rules C53, C54). */

import { failedHealthCheckIn } from '../../auction/claims/unhealthy.ts';
import type { TaskInfo } from '../../base/contract/services.ts';
import { slotOf } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import type { Service } from '../../model/services/read.ts';
import {
  hasHealthyReplica,
  type UnhealthyKeepReason,
  whyUnhealthyStays,
} from '../../reconcile/containers/unhealthy.ts';
import { entriesOf } from '../../rows/records/table.ts';
import type { ServiceReport } from '../queries/services.ts';
import { type ProblemCheck, severityOf, taskStateText } from './finding.ts';
import { missingTasks } from './late.ts';
import { failingReleaseFixes } from './rollback-offer.ts';

const WHY_KEPT: Record<UnhealthyKeepReason, string> = {
  setting: 'the service has `unhealthy: keep`',
  data: 'it writes to a volume and may be recovering its data',
  'restart-policy': 'its restart policy would not start it again',
};

export const unhealthyTaskProblem: ProblemCheck<ServiceReport> = (state, report) => {
  const { service, info } = report;
  const [task, ...others] = missingTasks(report).filter(({ state: is }) => is === 'unhealthy');
  if (!task) return null;
  const fault = (whose: string): string =>
    task.hasHealthCheck ? `failing ${whose} health check` : 'not listening';
  const whyLeft = whyLeftRunning(state, service, task);
  const restart = {
    command: shoalCommand('restart', service.name),
    does: 'replaces the containers',
    loses: null,
  };
  return {
    kind: 'unhealthy',
    severity: severityOf(info),
    text:
      others.length === 0
        ? `${task.name} is ${fault('its')}`
        : `${others.length + 1} tasks of ${info.name} are ${fault('their')}`,
    cause: taskStateText(task),
    done: whyLeft ?? 'shoal replaces unhealthy tasks one at a time',
    ...failingReleaseFixes(state, service, whyLeft === null ? [] : [restart]),
    command: shoalCommand('logs', info.name),
  };
};

function whyLeftRunning(state: State, service: Service, task: TaskInfo): string | null {
  const [kept] = entriesOf(state.table, 'claim', slotOf(service.id, task.slot)).flatMap((claim) => {
    const failure = claim.row.origin === task.hostId ? failedHealthCheckIn(claim.body) : undefined;
    return (failure && whyUnhealthyStays(state, service, claim, failure)) ?? [];
  });
  if (kept) return `shoal leaves ${task.name} running, since ${WHY_KEPT[kept]}`;
  if (hasHealthyReplica(state, service)) return null;
  return 'no replica is healthy, so shoal keeps them in service: the cause may be something that they depend on';
}
