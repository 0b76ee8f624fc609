/** Says what has come of the update to a service's present version, for its history (rule C76). */

import { isDeployJob } from '../../auction/jobs/former-runs.ts';
import { mayHaveStarted } from '../../auction/slots/fallback.ts';
import {
  generationRolledBackTo,
  hasRolledBackSlot,
  isStateful,
  isUpdatePaused,
  updateFailures,
} from '../../auction/slots/rollout-rows.ts';
import { type SlotView, slotsWhenStarted } from '../../auction/slots/slots.ts';
import { slotViewsOf } from '../../auction/updates/watch.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { State } from '../../base/state.ts';
import { elideMiddle } from '../../base/text/shorten.ts';
import { sameValue } from '../../base/wire/same.ts';
import { isStopped, type Service } from '../../model/services/read.ts';
import type { ReleaseEnding } from '../../model/services/releases/record.ts';
import { hasAnonymousData } from '../../model/volumes/anonymous.ts';
import { writesData } from '../../model/volumes/of-slot.ts';
import { isIdleSwitch } from '../../model/volumes/switch.ts';
import { type ClaimBody, isHealthy, MAX_CLAIM_TEXT } from '../../rows/records/claim.ts';
import { entriesOfService } from '../../rows/records/table.ts';
import { updateProgressInfo } from './update.ts';

/** True if only the wanted version runs. Its update stays open even so if some replica fits on no host. */
export const hasTakenOver = (views: readonly SlotView[]): boolean =>
  views.some(({ holder }) => isHealthy(holder?.body)) && views.every(({ older }) => older.length === 0);

export function updateOutcome(state: State, service: Service): ReleaseEnding {
  if (!service.fallback || isDeployJob(state, service)) return { isUnproven: false };
  const views = slotViewsOf(state, service);
  // A release that still waits says nothing about this version.
  const { update, progress } = updateProgressInfo(state, { ...service, next: undefined }, views);
  const hasFailed = update === 'paused' || hadFailedAtStop(state, service);
  const isOpen = (update !== null && !hasTakenOver(views)) || isIdleSwitch(service);
  if (!hasFailed && !isOpen) return { isUnproven: false };
  const why = updateFailures(state, service).why ?? progress ?? 'a new task has failed';
  return {
    isUnproven: true,
    updateFailure: hasFailed ? elideMiddle(why, MAX_CLAIM_TEXT) : undefined,
    hasData: mayHaveWrittenData(state, service),
  };
}

/** A stopped service shows no update, but its failures are still noted. */
function hadFailedAtStop(state: State, service: Service): boolean {
  if (!isStopped(service)) return false;
  const { slots, isOfRequests } = updateFailures(state, service);
  return (
    isOfRequests ||
    hasRolledBackSlot(state, service) ||
    isUpdatePaused(service, slots.size, slotsWhenStarted(state, service).length)
  );
}

export const hasFailedUpdate = (state: State, service: Service): boolean =>
  updateOutcome(state, service).updateFailure !== undefined;

/** True if a container of the wanted release may have run on data, and was not put back (rule D8). */
export function mayHaveWrittenData(state: State, service: Service): boolean {
  const hasStarted = entriesOfService(state.table, service.id)
    .filter(({ row }) => row.kind === 'claim' && row.group === service.generation)
    .some(
      ({ row, body }) =>
        mayHaveStarted(body as ClaimBody) && generationRolledBackTo(state, service, row.id) === null,
    );
  return hasStarted && (writesData(service) || isStateful(state, service));
}

/** True if this specification would give the service's data to a different image, or change its mounts. */
export function putsDataAtRisk(state: State, service: Service, spec: ServiceSpec): boolean {
  const [now, then] = [service.spec, spec].map(({ TaskTemplate: { ContainerSpec } }) => [
    ContainerSpec.Image,
    ContainerSpec['Mounts'] ?? [],
  ]);
  return (
    !sameValue(now, then) && (writesData(service) || hasAnonymousData(state, service) || writesData({ spec }))
  );
}
