/**
 * Tells whether the crash of a new task says nothing about its release (rule C60). Each excuse keeps a bad
 * release in service for longer, so this asks for more than `isDependencyDown`.
 */

import type { State } from '../../base/state.ts';
import { isFromSameCommand } from '../../base/time.ts';
import { hasJobMode, isStopped, type Service } from '../../model/services/read.ts';
import type { ClaimBody } from '../../rows/records/claim.ts';
import { entriesOf } from '../../rows/records/table.ts';
import { replacementInSlot, takesNoRequests } from '../slots/no-requests.ts';
import { isStateful } from '../slots/rollout-rows.ts';
import { desiredSlots, type SlotView, servingClaim, viewSlot } from '../slots/slots.ts';
import { dependsOn, exitsOnPurpose, mayNeed, stackMates, WARM_UP_MS } from './dependency-down.ts';

/** A service that stays away for longer must not keep an update open. */
const MAX_RESTART_MS = 300_000;
/** A database without a health check may still refuse clients for this long after it has opened its port. */
const OPENING_MS = 5_000;

export function isCrashExcused(state: State, service: Service): boolean {
  return stackMates(state, service).some((other) => {
    if (other.id === service.id || hasJobMode(other.spec) || other.schedule || isStopped(other)) return false;
    const views = desiredSlots(state, other).map((slot) => viewSlot(state, other, slot));
    // A worker with a volume is no database, so only `depends_on` makes it a dependency.
    const isWorker = views.every(({ slot }) => takesNoRequests(state, other, slot));
    const isNeeded = isWorker ? dependsOn(service, other) : mayNeed(state, service, other);
    const mayBeCause = isNeeded || stopsForSameDeploy(state, service, other, views);
    return mayBeCause && views.length > 0 && views.every((view) => isRestarting(state, other, view));
  });
}

/** A service that fails itself excuses no other one, or two bad releases would excuse each other. */
function stopsForSameDeploy(state: State, service: Service, other: Service, views: SlotView[]): boolean {
  if (!isFromSameCommand(service.generation, other.generation) || mayNeed(state, other, service))
    return false;
  return views.some(
    ({ slot, holder }) =>
      holder !== undefined &&
      !holder.body.lastFailure &&
      replacementInSlot(state, other, slot).isStopFirst &&
      !takesNoRequests(state, other, slot),
  );
}

function isRestarting(state: State, service: Service, view: SlotView): boolean {
  // A task that cannot start releases its claim between its tries, so the slot may have no holder.
  const claims = entriesOf(state.table, 'claim', view.slot);
  const isStuck = claims.some(({ row, body }) => row.group === service.generation && cannotRun(body));
  if (exitsOnPurpose(view) || isStuck) return false;
  const serving = servingClaim(state, view.slot);
  if (serving) return isStateful(state, service) && isWarmingUp(state, serving.body);
  return claims.some(({ body }) => ageMs(state, body) < MAX_RESTART_MS);
}

const cannotRun = ({ crashLoop, lastFailure }: ClaimBody): boolean =>
  Boolean(crashLoop) ||
  ['never-healthy', 'image-failed', 'start-failed'].includes(lastFailure?.reason.kind ?? '');

const ageMs = ({ wall }: State, { since }: ClaimBody): number => Math.abs(wall - since);

const isWarmingUp = (state: State, body: ClaimBody): boolean =>
  !body.isChecked && ageMs(state, body) < (body.hasNoPorts ? WARM_UP_MS : OPENING_MS);
