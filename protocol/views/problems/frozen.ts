/** A task with `failover: fenced` does not run, since its host has no lease (rule F8). */

import { hasVolumeLease } from '../../auction/standby/lease.ts';
import { volumesWantingStandby } from '../../auction/standby/sets.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { failoverArgOfService } from '../../model/volumes/failover-name.ts';
import type { ServiceReport } from '../queries/services.ts';
import { type ProblemCheck, severityOf, taskStateText } from './finding.ts';

export const fencedTaskProblem: ProblemCheck<ServiceReport> = (state, { service, info, tasks }) => {
  const task = tasks.find(({ hostId, state: is }) => hostId === state.self && is === 'pending');
  if (!task || volumesWantingStandby(state, service).every((volume) => hasVolumeLease(state, volume)))
    return null;
  return {
    kind: 'frozen',
    severity: severityOf(info),
    text: `${task.name} is paused, so that two hosts cannot write to its data at the same time`,
    cause: taskStateText(task),
    done: 'shoal resumes it once its host can reach the standby hosts or a majority of the hosts again',
    command: shoalCommand('host', 'ls'),
    failover: { stack: failoverArgOfService(service), actions: ['start'] },
  };
};
