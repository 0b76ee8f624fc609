/** Finds the stacks that have settings for drills, and their last results. */

import { DRILL_SOURCES, type DrillInfo, type DrillSettings } from '../../base/contract/clones.ts';
import { tryOr } from '../../base/failures/try-or.ts';
import { DRILL_SETTINGS_LABEL } from '../../base/formats/labels.ts';
import { hash32 } from '../../base/random.ts';
import type { State } from '../../base/state.ts';
import { isoText, type Millis } from '../../base/time.ts';
import { dictionary, integer, list, object, oneOf, optional, text } from '../../base/wire/shape.ts';
import { isBeyondClockSkew } from '../../membership/verdict/past.ts';
import { loadObjects as listObjects, loadObject } from '../../model/objects/store.ts';
import { drillResultType } from '../../model/objects/types/drill-result.ts';
import { scheduleNow, ticksAround } from '../../model/schedules/ticks.ts';
import { isOneOff, isStopped, type Service } from '../../model/services/read.ts';

const names = optional(list(text(4_096), 200));

export const drillSettingsShape = object({
  from: optional(oneOf(...DRILL_SOURCES)),
  without: names,
  empty: names,
  check: optional(dictionary(text(4_096), 200)),
  timeoutMs: optional(integer(1, 86_400_000)),
  schedule: optional(text(200)),
  timezone: optional(text(100)),
});

export interface DrillPlan {
  /** name of the stack */
  name: string;
  id: string;
  settings: DrillSettings;
  /** when its services were last changed */
  changedAt: Millis;
}

/** All drills of a stack use one name, so that the next one finds what a dead agent has left (rule Q5). */
export const drillStackName = (mesh: string, stack: string): string =>
  `drill-${(hash32(`${mesh} ${stack}`) >>> 0).toString(16).padStart(8, '0')}`;

function planOf({ stack, spec, updatedAt }: Service): DrillPlan[] {
  const label = spec.Labels?.[DRILL_SETTINGS_LABEL];
  if (label === undefined || stack === null) return [];
  return tryOr([], () => [
    { name: stack, id: 'stack', settings: drillSettingsShape(JSON.parse(label), ''), changedAt: updatedAt },
  ]);
}

/** A service that a deploy has left over keeps its former label, so the newest one counts. */
export function drillPlans({ services }: State): DrillPlan[] {
  const all = [...services.values()].flatMap(planOf).sort((a, b) => a.changedAt - b.changedAt);
  return [...new Map(all.map((plan) => [plan.name, plan])).values()];
}

const isResting = ({ services }: State, { name }: DrillPlan): boolean =>
  [...services.values()].every((one) => one.stack !== name || isStopped(one) || isOneOff(one));

/** Lists the drills that have a schedule, except those of stopped stacks. */
export const scheduledDrills = (state: State): DrillPlan[] =>
  drillPlans(state).filter((plan) => plan.settings.schedule !== undefined && !isResting(state, plan));

export const drillTicks = (state: State, { settings }: DrillPlan): ReturnType<typeof ticksAround> =>
  ticksAround(
    state.calendar,
    { expression: settings.schedule ?? '', zone: settings.timezone ?? 'UTC', timeoutMs: 0 },
    scheduleNow(state),
  );

/** Returns when the oldest service of a stack was created; infinity if it has none. */
export const stackCreatedAt = ({ services }: State, stack: string): Millis =>
  Math.min(...[...services.values()].flatMap((one) => (one.stack === stack ? one.createdAt : [])));

/** A result from before the stack was removed says nothing about the present one. */
export function lastDrill(state: State, stack: string): DrillInfo['last'] {
  const held = loadObject(state, drillResultType, stack);
  const since = stackCreatedAt(state, stack);
  if (!held || (held.at < since && !isBeyondClockSkew(state, since))) return null;
  return { at: isoText(held.at), figures: held.figures, error: held.error };
}

export function listDrills(state: State): DrillInfo[] {
  const plans = drillPlans(state);
  const stacks = new Set([...plans, ...listObjects(state, drillResultType)].map(({ name }) => name));
  return [...stacks].sort().flatMap((stack) => {
    const plan = plans.find(({ name }) => name === stack);
    const { schedule = null, timezone = 'UTC' } = plan?.settings ?? {};
    const next =
      plan && schedule !== null && !isResting(state, plan) ? drillTicks(state, plan).next : Number.NaN;
    const last = lastDrill(state, stack);
    return plan || last
      ? { stack, schedule, timezone, next: Number.isFinite(next) ? isoText(next) : null, last }
      : [];
  });
}
