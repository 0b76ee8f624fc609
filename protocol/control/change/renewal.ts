/** Finds the services whose containers a deploy renews. */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { State } from '../../base/state.ts';
import { makesVersion } from '../../base/wait/standing.ts';
import type { Service } from '../../model/services/read.ts';
import type { Step } from '../guards/change.ts';
import type { Renewal } from './release.ts';
import { groupsToWrite } from './spec-rows.ts';

export const renewalOf = (state: State, given: readonly Step[], found: Renewal['found']): Renewal => ({
  names: new Set(
    given.flatMap(({ held, spec }) =>
      held && makesVersion(groupsToWrite(state, held.id, spec)) ? spec.Name : [],
    ),
  ),
  added: new Set(given.flatMap(({ held, spec }) => (held ? [] : spec.Name))),
  specs: given.map(({ spec }) => spec),
  since: state.meta.hlc,
  found,
});

/** Returns the specification so that it replaces the containers, if it does not do that anyway. */
export function renewed(state: State, held: Service, spec: ServiceSpec): ServiceSpec {
  if (makesVersion(groupsToWrite(state, held.id, spec))) return spec;
  const { TaskTemplate } = spec;
  return { ...spec, TaskTemplate: { ...TaskTemplate, ForceUpdate: (TaskTemplate.ForceUpdate ?? 0) + 1 } };
}
