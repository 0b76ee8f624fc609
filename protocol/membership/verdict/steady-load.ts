/**
 * The coarse load in a host's record. Scores use it instead of the load in heartbeats, which hosts hear at
 * different times or not at all. It follows only lasting changes, so it is seldom written (rule C66).
 */

import type { LoadReading } from '../../base/load.ts';
import type { State } from '../../base/state.ts';
import type { HostBody } from '../../rows/records/host.ts';
import { hostBody } from './view.ts';

export type SteadyLoad = NonNullable<HostBody['load']>;

export const IDLE_LOAD: SteadyLoad = { cpuMille: 0, memoryMille: 0 };
const STEP_MILLE = 125;
/** More than half a step, so that a load between two steps causes no writes. */
const MIN_CHANGE_MILLE = 90;
const MIN_LASTING_MS = 30_000;

/** The load outlasts a restart of the agent, but not a reboot. */
export function steadyLoadForRecord(state: State): SteadyLoad | undefined {
  const held = hostBody(state, state.self);
  return state.local.steadyLoad.load ?? (held?.boot === state.facts.boot ? held.load : undefined);
}

/** Returns true if the load for this host's record has changed. */
export function updateSteadyLoad(state: State, reading: LoadReading): boolean {
  const watch = state.local.steadyLoad;
  const before = watch.load;
  for (const part of ['cpuMille', 'memoryMille'] as const) {
    const recorded = steadyLoadForRecord(state) ?? IDLE_LOAD;
    const change = reading[part] - recorded[part];
    const direction = Math.abs(change) < MIN_CHANGE_MILLE ? 0 : Math.sign(change);
    const last = watch.trends.get(part);
    const trend = last?.direction === direction ? last : { direction, since: state.now, readings: [] };
    watch.trends.set(part, trend);
    if (direction === 0) continue;
    trend.readings.push(reading[part]);
    if (state.now - trend.since < MIN_LASTING_MS) continue;
    watch.trends.delete(part);
    // The last reading may be a peak, which would need another write.
    const lasting = median(trend.readings);
    watch.load = { ...recorded, [part]: STEP_MILLE * Math.round(lasting / STEP_MILLE) };
  }
  return watch.load !== before;
}

const median = (values: number[]): number => values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)]!;

export interface SteadyLoadWatch {
  /** absent until the first change since the agent's start */
  load?: SteadyLoad;
  /** since when all readings have been above the recorded load (1), below it (-1), or near it (0) */
  trends: Map<keyof SteadyLoad, { direction: number; since: number; readings: number[] }>;
}
