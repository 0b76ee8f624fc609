/** A task that must not restart has failed when it is cut off. No host begins it again (rule C11). */

import type { State } from '../../base/state.ts';
import { isOneOff, type Service } from '../../model/services/read.ts';
import { hasVolumes } from '../../model/volumes/of-slot.ts';
import { isClaimActive } from '../../rows/records/claim.ts';
import type { ClaimEntry } from '../claims/order.ts';
import { isClaimLost } from '../claims/status.ts';
import { wantedVersionClaims } from '../slots/rollout-rows.ts';
import type { SlotView } from '../slots/slots.ts';

/** True for `restart: "no"`. Scheduled jobs and `shoal run` have rules of their own (rules J1, D13). */
export const neverRestarts = (service: Service): boolean =>
  service.spec.TaskTemplate.RestartPolicy?.Condition === 'none' && !service.schedule && !isOneOff(service);

/**
 * Returns the claim of such a task that was lost with its host. A task with data waits for its host instead,
 * since only a person or the file's `failover` can give it another one.
 */
export function interruptedClaim(state: State, service: Service, view: SlotView): ClaimEntry | undefined {
  if (!neverRestarts(service) || hasVolumes(service) || view.leaving.length > 0) return undefined;
  return wantedVersionClaims(state, service, view.slot).find((entry) => {
    const { body } = entry;
    const isLatest = body.term + 1 === view.nextTerm;
    return isLatest && isClaimActive(body) && body.container !== null && isClaimLost(state, entry);
  });
}
