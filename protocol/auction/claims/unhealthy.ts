/**
 * Reads from a claim whether its container is still running although it fails its health check (rule C53).
 */

import type { ReasonOf } from '../../base/reasons/reason.ts';
import { type ClaimBody, isClaimStarting } from '../../rows/records/claim.ts';

/** `unhealthy`: the container has been healthy before. */
export type FailedHealthCheck = ReasonOf<'unhealthy' | 'never-healthy'>;

export function failedHealthCheckIn({ run, container, reason }: ClaimBody): FailedHealthCheck | undefined {
  if (!isClaimStarting({ run }) || container === null) return undefined;
  return reason?.kind === 'unhealthy' || reason?.kind === 'never-healthy' ? reason : undefined;
}

/** True if the container was healthy, and no longer is. */
export const hasTurnedUnhealthy = (body: ClaimBody): boolean =>
  failedHealthCheckIn(body)?.kind === 'unhealthy';

/** True if an update waits for the ports of the container, and not for its health check (rule C57). */
export const updateAwaitsPorts = ({ listenedBefore, isChecked, reason }: ClaimBody): boolean =>
  listenedBefore !== undefined &&
  (!isChecked || (reason !== undefined && 'ports' in reason && !!reason.ports));

/** True if the container listens, but not on all the ports that its update waits for (rule C57). */
export const listensOnOnlySomePorts = (body: ClaimBody): boolean =>
  body.listening !== undefined && updateAwaitsPorts(body);
