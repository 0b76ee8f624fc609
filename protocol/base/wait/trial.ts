/** Decides when `shoal status --wait` has waited enough (rule C59). */

import type { Problem, ProblemKind } from '../contract/problems.ts';
import type { StatusInfo } from '../contract/status.ts';

/**
 * A bad release ends the wait at once. Another problem may heal, as a single crash does, so it ends the wait
 * only once it has lasted this long.
 */
const HEAL_MS = 30_000;

/** These tell of writes that a lost host has cost, until a person accepts that. No release causes them. */
const REMINDERS: ProblemKind[] = ['taken-over', 'set-aside', 'lost-writes'];

const isReminder = ({ kind, severity }: Problem): boolean =>
  severity === 'warning' && REMINDERS.includes(kind);

export const failsTrialWait = ({ isWell, troubles }: StatusInfo): boolean =>
  !isWell && !troubles.every(isReminder);

/**
 * Returns a function that takes the agent's answers one after the other. `now`: milliseconds of a clock that
 * never jumps.
 */
export function createReleaseTrialWait(): (now: number, status: StatusInfo) => boolean {
  let wrongSince: number | undefined;
  return (now, status) => {
    const { trials = [], hasBadRelease } = status;
    const isWell = !failsTrialWait(status);
    wrongSince = isWell ? undefined : (wrongSince ?? now);
    const hasPassed = trials.length === 0 && isWell;
    return hasPassed || hasBadRelease || now - (wrongSince ?? now) >= HEAL_MS;
  };
}
