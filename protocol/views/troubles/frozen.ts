/** A task with `failover: fenced` does not run, since its host has no lease (rule F8). */

import { hasLease } from '../../auction/standby/lease.ts';
import { askedVolumes } from '../../auction/standby/sets.ts';
import type { ServiceReport } from '../queries/services.ts';
import { type Check, severityOf, shoal, taskText } from './finding.ts';

export const frozen: Check<ServiceReport> = (state, { service, info, tasks }) => {
  const task = tasks.find(({ hostId, state: is }) => hostId === state.self && is === 'pending');
  if (!task || askedVolumes(state, service).every((volume) => hasLease(state, volume))) return null;
  return {
    kind: 'frozen',
    severity: severityOf(info),
    text: `${task.name} stands still, so that its data has no two writers`,
    cause: taskText(task),
    done: 'shoal lets it go on once its host has a lease again',
    command: shoal('hosts'),
  };
};
