/**
 * Reads timestamps of past events, which appear to lie in the future once the clocks are set back (rule R19).
 */
import type { State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import { agreedWall, EARLIEST_VALID_WALL_MS } from './clocks.ts';

/** True if the time is further ahead of `now` than two clocks may differ. */
export const isBeyondClockSkew = (state: State, at: Millis, now = state.wall): boolean =>
  now >= EARLIEST_VALID_WALL_MS && Number.isFinite(at) && at > now + state.config.tunables.maxClockSkewMs;

/**
 * Returns when an event recorded for `at` happened. A future time counts as the moment at which this agent
 * first saw it.
 */
export function clampToPast(state: State, at: Millis, now = state.wall): Millis {
  if (at <= now) return at;
  const { futureTimes } = state;
  if (!futureTimes.has(at) && isBeyondClockSkew(state, at, now)) futureTimes.set(at, state.now);
  const metAt = futureTimes.get(at);
  return metAt === undefined ? at : Math.round(now - (state.now - metAt));
}

/** Forgets the times that the clocks have reached. Called once a second. */
export function pruneFutureTimes(state: State): void {
  if (state.futureTimes.size === 0) return;
  const now = Math.min(state.wall, agreedWall(state));
  for (const at of state.futureTimes.keys()) if (at <= now) state.futureTimes.delete(at);
}
