/** Tells whether a task runs away from its data (rule D4). */

import type { State } from '../../base/state.ts';
import type { Service } from '../../model/services/read.ts';
import { specOfTask, versionOfGeneration } from '../../model/services/releases/of-task.ts';
import { runsOnOutdatedCopy } from '../../model/volumes/home.ts';
import type { ClaimEntry } from '../claims/order.ts';

/**
 * True if the claim's task must go to the host of its data. A volume that only a later version mounts does
 * not count, since the earlier version may start on any host (rule C75).
 */
export function isClaimOnOutdatedCopy(state: State, service: Service, { row }: ClaimEntry): boolean {
  if (!runsOnOutdatedCopy(state, service, row.id, row.origin)) return false;
  if (row.group >= service.generation || !versionOfGeneration(state.table, service.id, row.group))
    return true;
  const spec = specOfTask(state.table, service, row.group);
  return runsOnOutdatedCopy(state, { ...service, spec }, row.id, row.origin);
}
