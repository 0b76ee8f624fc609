/** A deployer may run an awaited job again that it may not change, but only with the stored definition (rule C67). */

import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { asksRollback } from '../../model/services/history.ts';
import { NEXT_GROUP } from '../../model/services/next-release.ts';
import { GROUPS, readService, type Service } from '../../model/services/read.ts';
import type { Row } from '../../rows/records/row.ts';
import { wantedSpec } from './grants.ts';

const OF_A_REPEAT: string[] = [GROUPS.task, GROUPS.monitor, NEXT_GROUP];

function definitionOf(service: Service) {
  const spec = wantedSpec(service);
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, ForceUpdate: 0 } };
}

/** Leaves out the rows that only repeat these jobs, or restart the services that follow them (rule C26). */
export function withoutRepeats(state: State, trial: State, jobs: readonly Service[], rows: Row[]): Row[] {
  const due = new Set(jobs);
  const repeated = new Set<string>();
  for (const held of due) {
    const after = readService(trial.table, held.id);
    if (!after || !sameValue(definitionOf(held), definitionOf(after))) continue;
    // A failed run would bring back a former version.
    if (asksRollback(held.spec.UpdateConfig)) continue;
    repeated.add(held.id);
    for (const other of state.services.values())
      if (other.dependsOn.some(({ service, restart }) => restart && service === held.ownName)) due.add(other);
  }
  return rows.filter(({ id, group }) => !repeated.has(id) || !OF_A_REPEAT.includes(group));
}
