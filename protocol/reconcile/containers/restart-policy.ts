/**
 * Docker's restart policy: may a container start again, and after which pause? The agent decides this itself,
 * since Docker must restart nothing (rule C11).
 */

import type { RestartPolicy, ServiceSpec } from '../../base/contract/spec.ts';
import { DONE_ON_EXIT_LABEL } from '../../base/formats/labels.ts';
import { type Millis, nanosToMs } from '../../base/time.ts';
import { isDeclaredJob } from '../../model/services/parts.ts';
import { scheduleOf } from '../../model/services/schedule.ts';
import type { ClaimBody } from '../../rows/records/claim.ts';

/**
 * A job that has ended well does not start again, even if its policy is 'any', which is the default of
 * services.
 */
export function restartPolicyOf(spec: ServiceSpec): RestartPolicy | undefined {
  const { RestartPolicy } = spec.TaskTemplate;
  // A scheduled job tries again at its next tick, unless it asks for restarts after a failure.
  if (scheduleOf(spec.TaskTemplate) && RestartPolicy?.Condition !== 'on-failure')
    return { Condition: 'none' };
  const mayFinish = isDeclaredJob(spec) || spec.Labels?.[DONE_ON_EXIT_LABEL] === 'true';
  return mayFinish && (RestartPolicy?.Condition ?? 'any') === 'any'
    ? { ...RestartPolicy, Condition: 'on-failure' }
    : RestartPolicy;
}

/** `exitCode` null: the container has failed, as when it became unhealthy or was removed. */
export function mayRestart(
  policy: RestartPolicy | undefined,
  exitCode: number | null,
  attempts: number,
): boolean {
  const { Condition = 'any', MaxAttempts = 0 } = policy ?? {};
  if (Condition === 'none' || (Condition === 'on-failure' && exitCode === 0)) return false;
  return MaxAttempts === 0 || attempts < MaxAttempts;
}

/** True if no end of a container can finish its task, so that it does not matter why it has ended. */
export const alwaysRestarts = (spec: ServiceSpec): boolean =>
  mayRestart(restartPolicyOf(spec), 0, Number.POSITIVE_INFINITY);

/**
 * Returns the restarts that count towards `MaxAttempts`. The count returns to 0 once a container has run for
 * the whole window.
 */
export function countedRestarts(policy: RestartPolicy | undefined, attempts: number, ranMs: Millis): number {
  const windowMs = nanosToMs(policy?.Window ?? 0);
  return windowMs > 0 && ranMs >= windowMs ? 0 : attempts;
}

/**
 * Returns the policy's own delay, or `backOffMs` if it has none. Tasks that fail again and again wait for the
 * longer of the two.
 */
export function restartDelayMs(
  policy: RestartPolicy | undefined,
  backOffMs: Millis,
  keepsFailing: boolean,
): Millis {
  if (policy?.Delay === undefined) return backOffMs;
  const delayMs = nanosToMs(policy.Delay);
  return keepsFailing ? Math.max(delayMs, backOffMs) : delayMs;
}

/**
 * Returns what is left of a policy's own delay when the agent starts. A pause that only grew with failures
 * ends then.
 */
export function remainingRestartDelayMs(
  spec: ServiceSpec,
  { reason, since, address }: ClaimBody,
  wall: Millis,
): Millis {
  // The claim gets its address when the delay is over, and `since` moves then.
  if (reason?.kind !== 'starts-again' || address !== null) return 0;
  const delayMs = nanosToMs(restartPolicyOf(spec)?.Delay ?? 0);
  return Math.max(0, delayMs - Math.max(0, wall - since));
}
