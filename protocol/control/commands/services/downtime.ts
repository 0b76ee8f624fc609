/** Stores `--allow-downtime` for the changes of a command, and for those that it finds pending. */

import { hasDisruptionBudget } from '../../../auction/updates/disruption-budget.ts';
import { slotViewsOf } from '../../../auction/updates/watch.ts';
import type { DeployResult } from '../../../base/contract/results.ts';
import type { State } from '../../../base/state.ts';
import { SERVICE_GROUPS } from '../../../model/services/join.ts';
import { readService, type Service } from '../../../model/services/read.ts';
import { writeGroup } from '../../../model/services/write.ts';
import { hasWon } from '../../../rows/records/claim.ts';
import { entriesOf } from '../../../rows/records/table.ts';
import { slotsWithTasks } from '../../../views/queries/tasks.ts';

/** True if an update or scaling down has yet to stop a task. */
function hasPendingStops(state: State, service: Service): boolean {
  const views = slotViewsOf(state, service);
  if (service.next?.spec || views.some(({ older }) => older.length > 0)) return true;
  const wanted = new Set(views.map(({ slot }) => slot));
  const surplus = slotsWithTasks(state, service).filter((slot) => !wanted.has(slot));
  return surplus.some((slot) => entriesOf(state.table, 'claim', slot).some(({ body }) => hasWon(body)));
}

/**
 * Call this after the command's other writes. A service at rest gets no row, since the user may have no right
 * to change it.
 */
export function storeAllowDowntime(state: State, id: string): void {
  const service = readService(state.table, id);
  if (service && hasDisruptionBudget(service) && hasPendingStops(state, service))
    writeGroup(state, id, SERVICE_GROUPS.downtime, true);
}

export const unchangedResult = ({ id, name }: Service): DeployResult => ({
  service: name,
  id,
  result: 'unchanged',
  changed: [],
  changes: [],
  notes: [],
});

/** Adds the services whose change an earlier run of the same command has left pending. */
export function withPendingResults(
  state: State,
  results: DeployResult[],
  services: readonly Service[],
): DeployResult[] {
  const others = services.filter(({ id }) => !results.some((one) => one.id === id));
  return [...results, ...others.filter((one) => hasPendingStops(state, one)).map(unchangedResult)];
}
