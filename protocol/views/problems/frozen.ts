/** A task with `failover: fenced` does not run, since its host has no lease (rule F8). */

import { hasLease } from '../../auction/standby/lease.ts';
import { askedVolumes } from '../../auction/standby/sets.ts';
import { failoverNameOfService } from '../../model/volumes/failover-name.ts';
import type { ServiceReport } from '../queries/services.ts';
import { type Check, severityOf, shoal, taskText } from './finding.ts';

export const frozen: Check<ServiceReport> = (state, { service, info, tasks }) => {
  const task = tasks.find(({ hostId, state: is }) => hostId === state.self && is === 'pending');
  if (!task || askedVolumes(state, service).every((volume) => hasLease(state, volume))) return null;
  return {
    kind: 'frozen',
    severity: severityOf(info),
    text: `${task.name} is paused, so that two hosts cannot write to its data at the same time`,
    cause: taskText(task),
    done: 'shoal resumes it once its host can reach the standby hosts or a majority of the hosts again',
    command: shoal('host', 'ls'),
    failover: { stack: failoverNameOfService(service), actions: ['start'] },
  };
};
