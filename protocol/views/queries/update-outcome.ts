/** Says what has come of the update to a service's present version, for its history (rule C76). */

import { runsToEnd } from '../../auction/jobs/former-runs.ts';
import { mayHaveStarted } from '../../auction/slots/fallback.ts';
import {
  formerInSlot,
  isPausedBy,
  isStopped,
  keepsData,
  updateFailures,
} from '../../auction/slots/rollout-rows.ts';
import { lastingSlots } from '../../auction/slots/slots.ts';
import { viewsOf } from '../../auction/updates/watch.ts';
import type { State } from '../../base/state.ts';
import { shorten } from '../../base/text/shorten.ts';
import type { Outcome } from '../../model/services/history.ts';
import { isAtStop, type Service } from '../../model/services/read.ts';
import { writesData } from '../../model/volumes/of-slot.ts';
import { type ClaimBody, isHealthy, MAX_LINE } from '../../rows/records/claim.ts';
import { entriesOfService } from '../../rows/records/table.ts';
import { updateInfo } from './update.ts';

export function updateOutcome(state: State, service: Service): Outcome {
  if (!service.fallback || runsToEnd(state, service)) return { isUnproven: false };
  const views = viewsOf(state, service);
  // A release that still waits says nothing about this version.
  const { update, progress } = updateInfo(state, { ...service, next: undefined }, views);
  // An update also stays open if some replica fits on no host.
  const hasTakenOver =
    views.some(({ holder }) => isHealthy(holder?.body)) && views.every(({ older }) => older.length === 0);
  const hasFailed = update === 'paused' || hadFailedAtStop(state, service);
  if (!hasFailed && (update === null || hasTakenOver)) return { isUnproven: false };
  const why = updateFailures(state, service).why ?? progress ?? 'a new task has failed';
  const hasStarted = entriesOfService(state.table, service.id)
    .filter(({ row }) => row.kind === 'claim' && row.group === service.generation)
    .some(
      ({ row, body }) => mayHaveStarted(body as ClaimBody) && formerInSlot(state, service, row.id) === null,
    );
  return {
    isUnproven: true,
    updateFailure: hasFailed ? shorten(why, MAX_LINE) : undefined,
    hasData: (writesData(service) || keepsData(state, service)) && hasStarted,
  };
}

/** A stopped service shows no update, but its failures are still noted. */
function hadFailedAtStop(state: State, service: Service): boolean {
  if (!isAtStop(service)) return false;
  const { slots, isOfRequests } = updateFailures(state, service);
  return (
    isOfRequests ||
    isStopped(state, service) ||
    isPausedBy(service, slots.size, lastingSlots(state, service).length)
  );
}

export const hasFailedUpdate = (state: State, service: Service): boolean =>
  updateOutcome(state, service).updateFailure !== undefined;
