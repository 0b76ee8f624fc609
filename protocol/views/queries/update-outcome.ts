/** Says what has come of the update to a service's present version, for its history (rule C76). */

import { runsToEnd } from '../../auction/jobs/former-runs.ts';
import { mayHaveStarted } from '../../auction/slots/fallback.ts';
import { formerInSlot, keepsData, updateFailures } from '../../auction/slots/rollout-rows.ts';
import type { SlotView } from '../../auction/slots/slots.ts';
import { viewsOf } from '../../auction/updates/watch.ts';
import type { State } from '../../base/state.ts';
import { shorten } from '../../base/text/shorten.ts';
import type { Outcome } from '../../model/services/history.ts';
import type { Service } from '../../model/services/read.ts';
import { writesData } from '../../model/volumes/of-slot.ts';
import { isHealthy, MAX_LINE } from '../../rows/records/claim.ts';
import { entriesOf } from '../../rows/records/table.ts';
import { updateInfo } from './update.ts';

export function updateOutcome(state: State, service: Service): Outcome {
  if (!service.fallback || runsToEnd(state, service)) return { isUnproven: false };
  const views = viewsOf(state, service);
  // A release that still waits says nothing about this version.
  const { update, progress } = updateInfo(state, { ...service, next: undefined }, views);
  // An update also stays open if some replica fits on no host.
  const hasTakenOver =
    views.some(({ holder }) => isHealthy(holder?.body)) && views.every(({ older }) => older.length === 0);
  if (update === null || (update !== 'paused' && hasTakenOver)) return { isUnproven: false };
  const why = updateFailures(state, service).why ?? progress ?? 'a new task has failed';
  const hasStartedIn = ({ slot }: SlotView): boolean =>
    formerInSlot(state, service, slot) === null &&
    entriesOf(state.table, 'claim', slot).some(
      ({ row, body }) => row.group === service.generation && mayHaveStarted(body),
    );
  return {
    isUnproven: true,
    updateFailure: update === 'paused' ? shorten(why, MAX_LINE) : undefined,
    hasData: (writesData(service) || keepsData(state, service)) && views.some(hasStartedIn),
  };
}

export const hasFailedUpdate = (state: State, service: Service): boolean =>
  updateOutcome(state, service).updateFailure !== undefined;
