/** Limits how many tasks of a job run at a time (rule D15). */

import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { concurrencyOf, type Service } from '../../model/services/read.ts';
import { wantedVersionClaims } from '../slots/rollout-rows.ts';

/**
 * Returns the slots that wait for their turn. The first slots that have not finished may run, and hosts with
 * the same rows choose the same slots. A host that lacks rows sees fewer slots as finished, so it starts none
 * too early.
 */
export function queuedJobSlots(state: State, service: Service): ReadonlySet<Slot> {
  if (!hasConcurrencyLimit(service)) return NONE;
  const isFinished = (slot: Slot): boolean =>
    wantedVersionClaims(state, service, slot).some(({ body }) => body.finished);
  return new Set(service.slots.filter((slot) => !isFinished(slot)).slice(concurrencyOf(service.spec)));
}

const NONE: ReadonlySet<Slot> = new Set();

/** The queue of a scheduled job is part of its run (`schedules/due.ts`). */
export const hasConcurrencyLimit = ({ spec, slots, schedule }: Service): boolean =>
  !schedule && concurrencyOf(spec) < slots.length;
