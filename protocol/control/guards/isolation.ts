/** Finds a change that would end the isolation of a clone (rule Q3). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { failure } from '../../base/failures/errors.ts';
import { STACK_LABEL } from '../../base/formats/spec.ts';
import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { clonedFrom } from '../../model/services/options/clone.ts';
import { routesOf } from '../../model/services/routes.ts';
import { cloneIsolationBreaches } from '../../views/clone/isolation.ts';
import type { Change, GuardFault } from './change.ts';
import { unprefixedFaultsPerService } from './change.ts';

export function cloneIsolationGuard(state: State, change: Change): GuardFault[] {
  if (change.origin !== 'label')
    return unprefixedFaultsPerService(change, ({ spec }) => faultsOf(state, spec));
  const exposed = change.services.filter(
    ({ spec }) => clonedFrom(spec) !== undefined && routesOf(spec).length > 0,
  );
  return exposed.map(({ spec }) =>
    failure('NOT_ALLOWED', `${spec.Name} is part of a clone, which stays isolated and cannot have a domain`),
  );
}

function faultsOf(state: State, spec: ServiceSpec): string | string[] | null {
  const stack = spec.Labels?.[STACK_LABEL] ?? null;
  const held = [...state.services.values()].find(
    (one) => clonedFrom(one.spec) !== undefined && (one.stack === stack || one.ownName === spec.Name),
  );
  const [clone, of] = [held?.stack ?? stack, clonedFrom(held?.spec ?? spec)];
  if (of === undefined) return null;
  if (clone === null) return `service ${spec.Name} is not in a stack, so it cannot be a clone`;
  if (clonedFrom(spec) === undefined || stack !== clone)
    return `${clone} is a clone of ${of}, and this would break its isolation: change its services with \`shoal update\`, or run \`${shoalCommand('stack', 'rm', clone)}\` first`;
  return cloneIsolationBreaches(spec, clone).map(
    (breach) => `${clone} is a clone of ${of} and stays isolated, but the new ${spec.Name} ${breach}`,
  );
}
