/** Rolls a whole automatic update back once one of its services has failed (rule I3). */

import {
  hasRolledBackSlot,
  isStateful,
  updateFailures,
  wantedVersionClaims,
} from '../../../auction/slots/rollout-rows.ts';
import { desiredSlots } from '../../../auction/slots/slots.ts';
import { hasEndedBadly } from '../../../auction/start-order/awaited.ts';
import { lastGoodGeneration, obstacleToRollback } from '../../../auction/updates/rollback.ts';
import { imageWithShortDigest } from '../../../base/formats/image-name.ts';
import type { State } from '../../../base/state.ts';
import { elideMiddle } from '../../../base/text/shorten.ts';
import { hlcOfStamp } from '../../../base/time.ts';
import { rollbackCause } from '../../../base/words/older.ts';
import { hasJobModeOrIsAwaited, serviceImage } from '../../../model/autoupdate/sets.ts';
import { isSameAutoUpdate, operatorKeptGeneration } from '../../../model/services/auto-release.ts';
import { keptGenerations } from '../../../model/services/history.ts';
import { droppedReleaseImage } from '../../../model/services/next-release.ts';
import type { Service } from '../../../model/services/read.ts';
import { updatePolicyOf } from '../../../model/services/update-policy.ts';
import { writeRollback } from '../../../reconcile/containers/rollout.ts';
import { MAX_CLAIM_TEXT } from '../../../rows/records/claim.ts';
import { currentGeneration, type Generation } from '../../../rows/records/generation.ts';
import { isRolloutComplete, type RollbackCause } from '../../../rows/records/rollout.ts';
import { tasksOfSlot } from '../../../views/queries/tasks.ts';
import { applyChange } from '../../change/apply.ts';
import type { ChangeStep } from '../../guards/change.ts';
import { containerSetupStamp } from './auto-release.ts';

const isInPlace = ({ table }: State, { id, auto }: Service): boolean =>
  auto?.stamp === hlcOfStamp(currentGeneration(table, id));

const isWaiting = ({ auto, next }: Service): boolean =>
  next?.spec !== undefined && next.stamp === auto?.stamp;

/** True if the service's last automatic update is pending, or has produced its present version. */
export const canRollBackAutoUpdate = (state: State, service: Service): boolean =>
  service.auto !== undefined && (isWaiting(service) || (isInPlace(state, service) && !service.back));

const because = (why: string): RollbackCause => ({ why, isOfRequests: false });

/** Ends this service's part of an automatic update, if the update has failed or an operator has objected. */
export function rollBackFailedAutoUpdate(state: State, service: Service): void {
  const { id, auto } = service;
  if (!auto) return;
  const all = [...state.services.values()].filter(
    (one) => one.stack === service.stack && isSameAutoUpdate(auto, one.auto),
  );
  const [failure] = all.flatMap((one) => failureOf(state, one, all) ?? []);
  if (isWaiting(service)) {
    const isOver = all.some((one) => (isInPlace(state, one) && one.back) || isWithdrawn(state, one));
    const drop: ChangeStep = {
      held: service,
      spec: service.spec,
      part: 'drop',
      stamp: containerSetupStamp(state, service) + 1,
    };
    if (isOver) applyChange(state, { origin: 'automatic', services: [drop] });
    return;
  }
  // A running migration must not be interrupted, and its former version must not run on the new data.
  if (hasJobModeOrIsAwaited(service, all) && !service.schedule && failureOf(state, service, all) === null)
    return;
  const kept = operatorKeptGeneration(state.table, id, auto);
  const former = lastGoodGeneration(state, service) ?? undefined;
  if (kept !== undefined && hlcOfStamp(kept) < auto.stamp)
    goBack(state, service, kept, because('an operator turned off its automatic updates at the same time'));
  else if (droppedReleaseImage(state.table, id) === auto.image)
    goBack(
      state,
      service,
      former,
      because('this version was abandoned on the other side of a network split'),
    );
  else if (failure !== undefined && !all.some((one) => obstacleToRollback(state, one)))
    goBack(state, service, former, failure);
}

/** Returns why a service has failed with the image of its automatic update, or null. */
function failureOf(state: State, service: Service, all: readonly Service[]): RollbackCause | null {
  const { auto, back } = service;
  if (!auto || !isInPlace(state, service)) return null;
  if (back) return rollbackCause(back);
  if (service.schedule || serviceImage(service) !== auto.image) return null;
  const cause =
    (hasJobModeOrIsAwaited(service, all) ? failedRun(state, service) : null) ?? failedUpdate(state, service);
  return (
    cause && { ...cause, why: `the new image ${imageWithShortDigest(auto.image)} has failed: ${cause.why}` }
  );
}

/** The update of a job is complete once its task has ended, with whatever exit code. */
function failedRun(state: State, service: Service): RollbackCause | null {
  const slot = desiredSlots(state, service).find((one) =>
    wantedVersionClaims(state, service, one).some(({ body }) => hasEndedBadly(body)),
  );
  const task = slot && tasksOfSlot(state, service, slot, true).find((one) => one.state === 'failed');
  return task ? because(`${task.name}: ${task.message ?? 'failed'}`) : null;
}

function failedUpdate(state: State, service: Service): RollbackCause | null {
  if (isRolloutComplete(state.table, service.id, service.generation)) return null;
  const { slots, why, isOfRequests } = updateFailures(state, service);
  if (isOfRequests) return { why: why ?? '', isOfRequests };
  const tolerated = updatePolicyOf(service).maxFailureRatio * desiredSlots(state, service).length;
  if (slots.size <= tolerated && !hasRolledBackSlot(state, service)) return null;
  return because(why ?? `${service.name} did not become healthy`);
}

/**
 * True if an operator's later command has left a service without the image that the update was to give it.
 */
function isWithdrawn(state: State, service: Service): boolean {
  const { auto, next, spec } = service;
  if (!auto?.tried.some((digest) => auto.image.endsWith(digest))) return false;
  return (
    containerSetupStamp(state, service) > auto.stamp &&
    serviceImage({ spec: next?.spec ?? spec }) !== auto.image
  );
}

function goBack(state: State, service: Service, to: Generation | undefined, cause: RollbackCause): void {
  // A service that was only restarted has no other version.
  if (serviceImage(service) !== service.auto?.image) return;
  if (cause.isOfRequests && isStateful(state, service)) return;
  if (to !== undefined && keptGenerations(state.table, service.id).includes(to))
    writeRollback(state, service, to, { ...cause, why: elideMiddle(cause.why, MAX_CLAIM_TEXT) });
}
