/** Finds the container of this host whose output explains why a wait for a service has failed (rule C95). */

import { failedHealthCheckIn } from '../../auction/claims/unhealthy.ts';
import { ownClaim } from '../../auction/claims/write.ts';
import type { FailedOutputQuery } from '../../base/contract/streams.ts';
import type { ObservedContainer } from '../../base/engine.ts';
import type { FailureReason } from '../../base/reasons/reason.ts';
import { slotService, splitClaimId } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import type { Service } from '../../model/services/read.ts';
import type { ClaimBody } from '../../rows/records/claim.ts';

/** How much a container's output says about a failure. Of all hosts' containers the highest is shown. */
export const BLAME = { none: 0, ofFailedRelease: 1, stopped: 2, crashed: 3, failsCheck: 4 } as const;

interface FailedContainer {
  container: ObservedContainer;
  blame: number;
}

const OF_CHECK: FailureReason['kind'][] = ['unhealthy', 'never-healthy'];
const OF_PROGRAM: FailureReason['kind'][] = ['exited', 'out-of-memory', ...OF_CHECK];
const SIGTERM_CODE = 143;

function hasFailed(state: State, body: ClaimBody, withinMs: number): boolean {
  if (body.finished) return body.exitCode !== 0;
  if (body.lastFailure) return OF_PROGRAM.includes(body.lastFailure.reason.kind);
  return body.lastExit !== undefined && state.wall - body.lastExit.at <= withinMs;
}

function blameOf(state: State, service: Service, seen: ObservedContainer, query: FailedOutputQuery): number {
  const { slot, generation } = splitClaimId(seen.claim);
  // After an undo the claims of the failed release may be gone.
  const failed = service.back?.from?.generations ?? [service.generation];
  const isOfFailedRelease = query.ofUpdate && generation === failed.at(-1);
  const isWanted = generation === service.generation || service.alike.includes(generation);
  // A task that went back carries the failure of its successor.
  if (!isOfFailedRelease && (query.ofUpdate || !isWanted)) return BLAME.none;
  const body = ownClaim(state, { slot, generation })?.body;
  if (body?.container === seen.name && failedHealthCheckIn(body)) return BLAME.failsCheck;
  const hasClaimFailed = body !== undefined && hasFailed(state, body, query.withinMs ?? 0);
  if (seen.state === 'running' && hasClaimFailed && body?.restarted?.container === seen.name)
    return BLAME.crashed;
  if (seen.state !== 'exited' || !(hasClaimFailed || isOfFailedRelease))
    return isOfFailedRelease ? BLAME.ofFailedRelease : BLAME.none;
  const isOfCheck = body?.lastFailure !== undefined && OF_CHECK.includes(body.lastFailure.reason.kind);
  const wasStopped = seen.isInterrupted || seen.exitCode === SIGTERM_CODE;
  return wasStopped && !isOfCheck ? BLAME.stopped : BLAME.crashed;
}

export function ownFailedContainer(
  state: State,
  id: string,
  query: FailedOutputQuery,
): FailedContainer | undefined {
  const service = state.services.get(id);
  if (!service) return undefined;
  return [...state.local.containers.values()]
    .filter(({ claim, state }) => slotService(claim) === id && state !== 'created')
    .map((container) => ({ container, blame: blameOf(state, service, container, query) }))
    .filter(({ blame }) => blame !== BLAME.none)
    .sort((a, b) => b.blame - a.blame || (b.container.endedAt ?? 0) - (a.container.endedAt ?? 0))[0];
}
