/** Tells whether a change leaves the removals of an earlier deploy waiting (rule C91). */

import type { State } from '../../base/state.ts';
import type { Service } from '../../model/services/read.ts';
import { awaitedServices, isServiceFailing } from '../../views/queries/failing.ts';
import type { ChangeStep } from '../guards/change.ts';

/**
 * True if the service has deferred removals that wait for another service, which still fails and is not among
 * `steps`.
 */
export function waitsForFailingService(
  state: State,
  service: Service,
  steps: readonly Pick<ChangeStep, 'spec'>[],
): boolean {
  return awaitedServices(state, service)
    .filter(({ ownName }) => steps.every(({ spec }) => spec.Name !== ownName))
    .some((other) => isServiceFailing(state, other));
}
