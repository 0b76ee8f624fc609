/** Lets the rollback of a stack take back a rename that 0.8 has stored. */

import type { ServiceSpec } from '../../../base/contract/spec.ts';
import type { StackRollbackPlan } from '../../../base/contract/stacks.ts';
import type { State } from '../../../base/state.ts';
import { serviceNamed } from '../../../model/services/find.ts';
import type { Service } from '../../../model/services/read.ts';
import { olderPredecessors } from '../../../model/services/releases/older.ts';
import type { DeployedChange } from '../../../views/queries/deploys.ts';
import { revivedSpec } from '../../change/successors-rule.ts';
import { refuseLostFileVersions } from '../../guards/lost-files.ts';

interface Planned {
  created: ServiceSpec[];
  stopped: Service[];
  plan: StackRollbackPlan;
}

/** Adds the services that a rename by 0.8 has removed. Their successors may have changed their data. */
export function withOlderRenames<T extends Planned>(
  state: State,
  planned: T,
  changes: readonly DeployedChange[],
): T {
  const renames = changes
    .filter(({ isChangedSince }) => !isChangedSince)
    .flatMap(({ service }) => olderPredecessors(state.table, service.id).map((spec) => ({ service, spec })))
    .filter(({ spec }) => !serviceNamed(state, spec.Name) && !refuseLostFileVersions(state, spec));
  const byName = [...Map.groupBy(renames, ({ spec }) => spec.Name).values()].map((same) => ({
    spec: same[0]!.spec,
    successors: same.map(({ service }) => service),
  }));
  const returns = byName.map(({ spec, successors }) => {
    const replaces = successors.map(({ name }) => name);
    return { service: spec.Name, to: null, changes: ['created again'], replaces };
  });
  const { plan, stopped } = planned;
  return {
    ...planned,
    created: byName.map(({ spec, successors }) => revivedSpec(spec, successors)),
    stopped: [...new Set([...stopped, ...renames.map(({ service }) => service)])],
    plan: {
      ...plan,
      returns: [...plan.returns, ...returns],
      asks: [...plan.asks, ...returns.map(({ service }) => service)],
      stays: plan.stays.filter(({ service }) =>
        returns.every((one) => one.service !== service && !one.replaces.includes(service)),
      ),
    },
  };
}
