/** Tells a service that does not work from one that is only starting, or that crashes now and then. */

import { wantedVersionClaims } from '../../auction/slots/rollout-rows.ts';
import { desiredSlots } from '../../auction/slots/slots.ts';
import type { State } from '../../base/state.ts';
import { isStopped, type Service } from '../../model/services/read.ts';
import { servingClaims } from '../../network/domains/served.ts';
import { isHealthy } from '../../rows/records/claim.ts';
import { serviceTasks } from '../queries/tasks.ts';
import { repeatedCrashes } from '../trial/crashes.ts';
import { isTaskHindered } from './late.ts';

export function isServiceDown(state: State, service: Service): boolean {
  if (service.schedule || isStopped(service)) return false;
  if (repeatedCrashes(state, service)?.isSlow === false) return true;
  // A task that was healthy when its host was lost says nothing against its release.
  const claims = desiredSlots(state, service).flatMap((slot) => wantedVersionClaims(state, service, slot));
  if (claims.some(({ body }) => isHealthy(body))) return false;
  const isHindered = serviceTasks(state, service).some((task) => isTaskHindered(state, service, task));
  return isHindered && servingClaims(state, service).length === 0;
}
