/** Finds replicas whose host does not meet their constraints, and says whether they move (rule C47). */

import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { unmetConstraint } from '../../model/services/constraints/parse.ts';
import { isGlobal, type Service } from '../../model/services/read.ts';
import { inheritedAnonymousVolumes } from '../../model/volumes/inherited.ts';
import { hasVolumes } from '../../model/volumes/of-slot.ts';
import { eligibleHosts, emptyCandidate } from '../candidates/candidates.ts';
import type { ClaimEntry } from '../claims/order.ts';
import { isJobOrNeverRestarts } from '../jobs/former-runs.ts';
import { serviceInSlot } from '../slots/rollout-rows.ts';
import { viewSlot } from '../slots/slots.ts';

interface MisplacedTask {
  claim: ClaimEntry;
  /** the constraint, such as `without the label tier=web` */
  unmet: string;
  /** why the task stays; null: it moves */
  stays: string | null;
}

export const constraintsOf = ({ spec }: Service): readonly string[] =>
  isGlobal(spec) ? [] : (spec.TaskTemplate.Placement?.Constraints ?? []);

/** Lists the misplaced tasks of a service, in the order in which they move. */
export function misplacedTasks(state: State, service: Service): MisplacedTask[] {
  if (constraintsOf(service).length === 0) return [];
  return service.slots.flatMap((slot) => {
    const { holder, leaving } = viewSlot(state, service, slot);
    const claim = leaving.find(({ body }) => body.placed === 'leaves') ?? holder;
    if (!claim || claim.body.finished) return [];
    const constraints = constraintsOf(serviceInSlot(state, service, slot));
    const unmet = unmetConstraint(emptyCandidate(state, claim.row.origin), constraints);
    const isUnderWay = holder !== undefined && holder !== claim;
    return unmet === null ? [] : { claim, unmet, stays: isUnderWay ? null : whyStays(state, service, claim) };
  });
}

/** Returns why a running task cannot move by itself, or null. */
export function whyTaskCannotMove(state: State, service: Service, slot: Slot): string | null {
  const together = state.groups.has(slot)
    ? 'it must run on the same host as a task of another service'
    : null;
  return whyTaskIsPinned(state, service, slot) ?? together;
}

/** Returns why a running task cannot move even with its group, or null. */
export function whyTaskIsPinned(state: State, service: Service, slot: Slot): string | null {
  if (isJobOrNeverRestarts(state, service)) return 'it is a job';
  return hasVolumes(service) || inheritedAnonymousVolumes(state, slot).length > 0
    ? 'its data is there'
    : null;
}

function whyStays(state: State, service: Service, { row, body }: ClaimEntry): string | null {
  const tied = whyTaskCannotMove(state, service, row.id);
  if (tied !== null) return tied;
  if (body.placed === undefined) return 'its host did not meet the constraints before the upgrade either';
  return eligibleHosts(state, service, row.id, 'pause').length > 0 ? null : 'no other host is suitable';
}
