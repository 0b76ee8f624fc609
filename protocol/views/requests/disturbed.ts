/** Tells when failed requests say nothing about a release (rules C29, C59). */

import { endsOnPurpose, isHostJustLost } from '../../auction/placement/dependency-down.ts';
import { isOneOff } from '../../auction/placement/one-off.ts';
import { publishedClaim } from '../../auction/placement/slots.ts';
import { viewsOf } from '../../auction/placement/watch.ts';
import type { State } from '../../base/state.ts';
import { isRollback } from '../../model/services/history.ts';
import { isJob, type Service } from '../../model/services/read.ts';

export const isServer = (service: Service): boolean => !isJob(service.spec) && !isOneOff(service);

/** True while requests may fail for another reason: a host is lost, or a task of the stack is down or goes back. */
export function isDisturbed(state: State, service: Service, stack: readonly Service[]): boolean {
  const isDown = (one: Service): boolean => {
    const views = viewsOf(state, one);
    const goesBack =
      one !== service && isRollback(state.table, one) && views.some(({ older }) => older.length > 0);
    return goesBack || views.some((view) => !endsOnPurpose(view) && !publishedClaim(state, view.slot));
  };
  // A job that is still to run has no task that could be down.
  const servers = stack.filter(
    (one) => isServer(one) && (one.spec.TaskTemplate.RestartPolicy?.Condition ?? 'any') === 'any',
  );
  return isHostJustLost(state) || servers.some(isDown);
}
