/** Tells whether the services that an earlier deploy has waited for work by now (rule C91). */

import { slotViewsOf } from '../../auction/updates/watch.ts';
import type { State } from '../../base/state.ts';
import { serviceNamed } from '../../model/services/find.ts';
import type { Service } from '../../model/services/read.ts';
import { serviceInfo } from '../../views/queries/services.ts';
import { updateProgressInfo } from '../../views/queries/update.ts';
import { repeatedCrashes } from '../../views/trial/crashes.ts';
import type { ChangeStep } from '../guards/change.ts';

export const hasUnfinishedUpdate = (state: State, service: Service): boolean =>
  updateProgressInfo(state, service, slotViewsOf(state, service)).update !== null;

export function isServiceFailing(state: State, service: Service): boolean {
  const { running, desired } = serviceInfo(state, service);
  return (
    service.back !== undefined ||
    running < desired ||
    hasUnfinishedUpdate(state, service) ||
    repeatedCrashes(state, service) !== undefined
  );
}

/**
 * True if the service has deferred removals that wait for another service, which still fails and is not among
 * `steps`.
 */
export function waitsForFailingService(
  state: State,
  { deferred }: Service,
  steps: readonly ChangeStep[],
): boolean {
  return (deferred?.awaits ?? [])
    .filter((name) => steps.every(({ spec }) => spec.Name !== name))
    .flatMap((name) => serviceNamed(state, name) ?? [])
    .some((other) => isServiceFailing(state, other));
}
