/** Tells the runs of a container apart that was started again, since they share one log (rule C70). */

import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import { claimsOfHost } from '../../membership/verdict/endpoints.ts';

/** Unix ms by the clock of the container's host. */
export interface RunPeriod {
  sinceMs: Millis;
  /** absent: the container has not started since */
  untilMs?: Millis;
}

/** Returns the last run that has ended. Undefined if the container is known to have had only one run. */
export function lastEndedRun(
  state: State,
  host: HostId,
  container: string,
  hasEnded: boolean,
): RunPeriod | undefined {
  const restarted = claimsOfHost(state, host).find(({ body }) => body.restarted?.container === container)
    ?.body.restarted;
  if (!restarted) return undefined;
  return hasEnded ? { sinceMs: restarted.at } : { sinceMs: restarted.before, untilMs: restarted.at };
}

/** `atMs` is NaN for a line without a timestamp, which counts as part of the run. */
export const isAfterRun = (run: RunPeriod | undefined, atMs: Millis): boolean =>
  run?.untilMs !== undefined && atMs >= run.untilMs;
