/** Decides when `shoal status --wait` has waited enough (rule C59). */

import type { ProblemKind } from '../contract/problems.ts';
import type { StatusInfo } from '../contract/status.ts';

/** These problems settle the result at once. */
const FAILED_RELEASE: readonly ProblemKind[] = ['path-fails', 'rolled-back', 'job-failed'];
/** Another problem may heal, as a single crash does, so it ends the wait only once it has lasted this long. */
const HEAL_MS = 30_000;

/** Returns a function that takes the agent's answers one after the other. `now`: milliseconds of a clock that never jumps. */
export function createTrialWait(): (now: number, status: StatusInfo) => boolean {
  let wrongSince: number | undefined;
  return (now, { trials = [], troubles, isWell }) => {
    wrongSince = isWell ? undefined : (wrongSince ?? now);
    const hasFailed = troubles.some(({ kind }) => FAILED_RELEASE.includes(kind));
    const hasPassed = trials.length === 0 && isWell;
    return hasPassed || hasFailed || now - (wrongSince ?? now) >= HEAL_MS;
  };
}
