/** Remembers how often each claim has failed on this host, and computes the pause before the next try. */

import type { ClaimId, ObservedContainer } from '../../base/engine.ts';
import type { FailureReason } from '../../base/reasons/reason.ts';
import { splitClaimId } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import type { ClaimFailures } from './local.ts';

/**
 * `ended well`: the container ended with code 0, but its restart policy wants it to run. The task pauses as
 * after any failure, but this does not count towards a crash loop.
 */
export type TaskEndKind = 'crash' | 'ended well' | 'no start';

export function noteTaskFailure(
  state: State,
  claim: ClaimId,
  reason: FailureReason,
  kind: TaskEndKind,
): ClaimFailures {
  const { slot } = splitClaimId(claim);
  const { quarantineWindowMs } = state.config.tunables;
  const isRecent = (at: Millis): boolean => state.now - at < quarantineWindowMs;
  for (const [other, { retryAt }] of state.local.failures)
    if (!isRecent(retryAt)) state.local.failures.delete(other);
  const failures = state.local.failures.get(claim) ?? {
    slot,
    at: [],
    inRow: 0,
    lastReason: reason,
    retryAt: 0,
  };
  failures.at = failures.at.filter(isRecent);
  if (kind !== 'ended well') failures.at.push(state.now);
  failures.inRow += 1;
  failures.lastReason = reason;
  state.local.failures.set(claim, failures);
  return failures;
}

export function backOffMs(state: State, { inRow }: ClaimFailures, crashedAfterMs = 0): Millis {
  const { restartFirstMs, restartCeilingMs, steadyMs } = state.config.tunables;
  // Clients wait during the pause, and a container that has run steadily is in no crash loop.
  if (inRow === 1 && crashedAfterMs >= steadyMs) return restartFirstMs / 5;
  return Math.min(restartCeilingMs, restartFirstMs * 2 ** Math.min(20, inRow - 1));
}

export const resetBackOff = (state: State, claim: ClaimId): void => {
  const failures = state.local.failures.get(claim);
  if (failures) failures.inRow = 0;
};

/** `limitBytes`: the service's memory limit. Without one the whole host was out of memory. */
export const endReason = (
  { oomKilled, exitCode, lastLine: output }: ObservedContainer,
  limitBytes: number | undefined,
): FailureReason =>
  oomKilled ? { kind: 'out-of-memory', limitBytes, output } : { kind: 'exited', code: exitCode, output };
