/** Tells when failed requests say nothing about a release (rules C29, C59). */

import type { ClaimEntry } from '../../auction/claims/order.ts';
import { servingClaim } from '../../auction/slots/slots.ts';
import { exitsOnPurpose, isHostJustLost } from '../../auction/start-order/dependency-down.ts';
import { slotViewsOf } from '../../auction/updates/watch.ts';
import type { State } from '../../base/state.ts';
import { isJobModeOrOneOff, type Service } from '../../model/services/read.ts';
import { claimAgeMs } from '../queries/update.ts';

/** A task without a health check may need this long until it listens. */
const START_MS = 60_000;

export const mayBeStarting = (state: State, claim: ClaimEntry): boolean =>
  !claim.body.isChecked && claimAgeMs(state, claim) < START_MS;

/**
 * True while requests may fail for another reason than the release: a host is lost, or a task of the stack is
 * down or is being rolled back.
 */
export function hasUnrelatedStackTrouble(state: State, service: Service, stack: readonly Service[]): boolean {
  const isDown = (one: Service): boolean => {
    const views = slotViewsOf(state, one);
    const goesBack = one !== service && one.isRollback && views.some(({ older }) => older.length > 0);
    // A release that makes its service grow must stay watched meanwhile (rule U23).
    const needed = one.autoscale ? views.slice(0, one.autoscale.min) : views;
    return goesBack || needed.some((view) => !exitsOnPurpose(view) && !servingClaim(state, view.slot));
  };
  return isHostJustLost(state) || stack.filter(restartsOnAnyExit).some(isDown);
}

/**
 * True for a service that always restarts. Any other may be a job that is still to run, and has no task that
 * could be down.
 */
export const restartsOnAnyExit = (service: Service): boolean =>
  !isJobModeOrOneOff(service) && (service.spec.TaskTemplate.RestartPolicy?.Condition ?? 'any') === 'any';
