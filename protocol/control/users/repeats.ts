/**
 * A deployer may run an awaited job again that it may not change, but only with the stored definition
 * (rule C67).
 */

import { specForNextRun } from '../../auction/jobs/job-files.ts';
import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { SERVICE_GROUPS } from '../../model/services/join.ts';
import { latestSpec } from '../../model/services/parts.ts';
import { readService, type Service } from '../../model/services/read.ts';
import { isReleaseGroup } from '../../model/services/releases/record.ts';
import type { Row } from '../../rows/records/row.ts';

const OF_A_REPEAT: string[] = [SERVICE_GROUPS.task, SERVICE_GROUPS.monitor, SERVICE_GROUPS.downtime];

function definitionOf(state: State, held: Service, service: Service) {
  const spec = specForNextRun(state, held, latestSpec(service));
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, ForceUpdate: 0 } };
}

const followersOf = ({ services }: State, { ownName }: Service): Service[] =>
  [...services.values()].filter(({ dependsOn }) =>
    dependsOn.some(({ service, restart }) => restart && service === ownName),
  );

/** Leaves out the rows that only repeat these jobs, or restart the services that follow them (rule C26). */
export function withoutReruns(state: State, trial: State, jobs: readonly Service[], rows: Row[]): Row[] {
  const due = new Set(jobs);
  const repeated = new Set<string>();
  for (const held of due) {
    const after = readService(trial.table, held.id);
    if (!after || !sameValue(definitionOf(state, held, held), definitionOf(state, held, after))) continue;
    repeated.add(held.id);
    for (const other of followersOf(state, held)) due.add(other);
  }
  return rows.filter(
    ({ id, group }) => !repeated.has(id) || !(OF_A_REPEAT.includes(group) || isReleaseGroup(group)),
  );
}
