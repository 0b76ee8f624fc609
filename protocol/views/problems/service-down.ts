/** Tells whether a service works or is down. One that is only starting, or is stopped, is neither. */

import { wantedVersionClaims } from '../../auction/slots/rollout-rows.ts';
import { desiredSlots } from '../../auction/slots/slots.ts';
import type { State } from '../../base/state.ts';
import { hasJobMode, isStopped, type Service } from '../../model/services/read.ts';
import { servingClaims } from '../../network/domains/served.ts';
import { isHealthy } from '../../rows/records/claim.ts';
import { serviceTasks } from '../queries/tasks.ts';
import { repeatedCrashes } from '../trial/crashes.ts';
import { isTaskHindered } from './late.ts';

/** A task that was healthy when its host was lost counts too, since it says nothing against its release. */
const hasHealthyTask = (state: State, service: Service): boolean =>
  servingClaims(state, service).length > 0 ||
  desiredSlots(state, service)
    .flatMap((slot) => wantedVersionClaims(state, service, slot))
    .some(({ body }) => isHealthy(body) && !body.finished);

export function isServiceDown(state: State, service: Service): boolean {
  if (service.schedule || isStopped(service)) return false;
  if (repeatedCrashes(state, service)?.isSlow === false) return true;
  const isHindered = serviceTasks(state, service).some((task) => isTaskHindered(state, service, task));
  return isHindered && !hasHealthyTask(state, service);
}

export const isServiceWorking = (state: State, service: Service): boolean =>
  !hasJobMode(service.spec) && hasHealthyTask(state, service) && !isServiceDown(state, service);
