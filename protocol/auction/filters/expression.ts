/** Checks the constraints that a service names. `services/constraints` parses them. */
import {
  parseConstraint,
  unmetConstraint,
  unmetConstraintText,
} from '../../model/services/constraints/parse.ts';
import type { HostNeeds, PlacementFilter, StaticHostFacts, TaskRequest } from './filter.ts';

export const constraintFilter: PlacementFilter<StaticHostFacts, HostNeeds> = {
  name: 'constraint',
  outranksData: true,
  refuse: (candidate, { constraints }) => unmetConstraint(candidate, constraints),
};

/**
 * Turns a reason for which `refuse` left out every host into one line, such as
 * `no host has the label disk=ssd`. Returns undefined if the reason came from another filter. `isAll`: no
 * host is away that might meet the constraint.
 */
export function unmetConstraintMessage(
  { constraints }: Pick<TaskRequest, 'constraints'>,
  reason: string,
  isAll: boolean,
): string | undefined {
  const unmet = constraints
    .map(parseConstraint)
    .find((parsed) => !('why' in parsed) && unmetConstraintText(parsed) === reason);
  if (!unmet || 'why' in unmet) return undefined;
  return `${unmet.operator === '==' ? 'no' : 'every'} ${isAll ? '' : 'reachable '}host has ${unmet.words}`;
}
