/** Explains a claim to people in one line: its reasons in words, with host names. */

import { type FailureRecord, followsFailure, type TaskReason } from '../../base/reasons/reason.ts';
import { describeReason, type ReasonContext } from '../../base/reasons/words.ts';
import type { State } from '../../base/state.ts';
import { hostName } from '../../membership/verdict/view.ts';
import { withMissingVolumeAdvice } from '../../model/volumes/advice.ts';
import { type ClaimBody, isHealthy } from '../../rows/records/claim.ts';

const namesIn = (state: State, times = 1): ReasonContext => ({
  host: (id) => hostName(state, id),
  tries: times > 1 ? ` (${times} tries)` : '',
});

export const taskReasonText = (state: State, reason: TaskReason): string =>
  withMissingVolumeAdvice(state, describeReason(reason, namesIn(state)), undefined);

/** Reasons whose words include the number of tries. */
const NAMES_TRIES = new Set<TaskReason['kind']>(['told', 'image-failed', 'start-failed']);

export function taskFailureText(state: State, { reason, times, loop, host }: FailureRecord): string {
  const text = withMissingVolumeAdvice(state, describeReason(reason, namesIn(state, times)), host);
  if (loop === undefined || NAMES_TRIES.has(reason.kind)) return text;
  const minutes = Math.round(state.config.tunables.quarantineWindowMs / 60_000);
  return `crash loop, ${loop} failures in ${minutes} min: ${text}`;
}

/** Returns the failure with its host's name in front, as in `h1: exited with code 1`. */
export function lastFailureText(state: State, failed: FailureRecord): string {
  const text = taskFailureText(state, failed);
  return failed.host === undefined ? text : `${hostName(state, failed.host)}: ${text}`;
}

/** Returns one line about the claim's state; null if there is nothing to explain. */
export function claimText(
  state: State,
  { run, reason, lastFailure }: Pick<ClaimBody, 'run' | 'reason' | 'lastFailure'>,
): string | null {
  if (!reason) return lastFailure && !isHealthy({ run }) ? lastFailureText(state, lastFailure) : null;
  const text = taskReasonText(state, reason);
  if (!lastFailure) return text;
  if (followsFailure(reason)) return `${taskFailureText(state, lastFailure)}; ${text}`;
  return reason.kind === 'not-healthy-yet'
    ? `${text}; before that ${lastFailureText(state, lastFailure)}`
    : text;
}
