/** Tells whether the services that a deploy has waited for work by now (rule C91). */

import { isUnplaceable } from '../../auction/slots/unplaceable.ts';
import { slotViewsOf } from '../../auction/updates/watch.ts';
import type { State } from '../../base/state.ts';
import { serviceNamed } from '../../model/services/find.ts';
import type { Service } from '../../model/services/read.ts';
import { repeatedCrashes } from '../trial/crashes.ts';
import { serviceInfo } from './services.ts';
import { updateProgressInfo } from './update.ts';

const updateOf = (state: State, service: Service) =>
  updateProgressInfo(state, service, slotViewsOf(state, service)).update;

export const hasUnfinishedUpdate = (state: State, service: Service): boolean =>
  updateOf(state, service) !== null;

/** Unlike `isServiceFailing`, this is false for a release that is still on its way. */
export const isReleaseStuck = (state: State, service: Service): boolean =>
  service.back !== undefined ||
  updateOf(state, service) === 'paused' ||
  isUnplaceable(state, service) ||
  repeatedCrashes(state, service) !== undefined;

export function isServiceFailing(state: State, service: Service): boolean {
  const { running, desired } = serviceInfo(state, service);
  return (
    service.back !== undefined ||
    running < desired ||
    hasUnfinishedUpdate(state, service) ||
    repeatedCrashes(state, service) !== undefined
  );
}

/** Lists the services that the deferred removals of this one wait for. */
export const awaitedServices = (state: State, { deferred }: Service): Service[] =>
  (deferred?.awaits ?? []).flatMap((name) => serviceNamed(state, name) ?? []);
