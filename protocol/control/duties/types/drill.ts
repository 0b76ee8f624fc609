/**
 * Starts the drill of a stack after each tick. A failed drill is not repeated, but one whose host dies is
 * started again (rule Q6).
 */

import { integer, object } from '../../../base/wire/shape.ts';
import { clampToPast } from '../../../membership/verdict/past.ts';
import { scheduleNow } from '../../../model/schedules/ticks.ts';
import { type DrillPlan, drillTicks, scheduledDrills, stackCreatedAt } from '../../../views/clone/drills.ts';
import type { Duty } from '../duty.ts';

export interface DrillAction {
  stack: string;
}

/** `covered`: ticks up to this time need no drill. */
export const drillDuty: Duty<DrillPlan, { covered: number }, DrillAction, null> = {
  type: 'drill',
  shape: object({ covered: integer() }),
  timeoutMs: 86_400_000,
  longestPauseMs: 1_800_000,
  subjects: scheduledDrills,
  changesServices: true,
  newNotes: () => null,

  look(state, { subject: plan, memory: held }) {
    const memory = held ?? { covered: Math.floor(plan.changedAt) };
    const covered = [memory.covered, stackCreatedAt(state, plan.name)].map((at) =>
      clampToPast(state, at, scheduleNow(state)),
    );
    const isDue = drillTicks(state, plan).latest > Math.max(...covered);
    return isDue ? { memory, action: { stack: plan.name } } : { memory };
  },

  // Ticks during a drill are skipped. Otherwise a slow drill would run without a break.
  finish: (state) => ({ covered: Math.floor(scheduleNow(state)) }),
};
