/**
 * Decides whether a running container has failed its health check, and whether it is stopped for that
 * (rules C53 to C55).
 */

import type { ClaimEntry } from '../../auction/claims/order.ts';
import { claimStatus } from '../../auction/claims/status.ts';
import {
  type FailedHealthCheck,
  failedHealthCheckIn,
  hasTurnedUnhealthy,
} from '../../auction/claims/unhealthy.ts';
import type { ClaimWork } from '../../auction/claims/work.ts';
import { desiredSlots, servingClaim } from '../../auction/slots/slots.ts';
import { whyKeptIfUnhealthy } from '../../auction/updates/left-running.ts';
import { isOldVolumeServing } from '../../auction/updates/returns-to.ts';
import type { ObservedContainer } from '../../base/engine.ts';
import { UNHEALTHY_POLICY_LABEL } from '../../base/formats/labels.ts';
import type { State } from '../../base/state.ts';
import { type Millis, nanosToMs } from '../../base/time.ts';
import { lacksAgentOrEngine } from '../../membership/verdict/endpoints.ts';
import type { Service } from '../../model/services/read.ts';
import { type ClaimBody, isClaimStarting, isHealthy } from '../../rows/records/claim.ts';
import { entriesOf } from '../../rows/records/table.ts';
import { detectHungServer, seemsHung } from './hung.ts';
import { portsNotYetListening } from './listening.ts';
import { checkRoundMs, healthDeadlineMs } from './plan.ts';
import { mayRestart, restartPolicyOf } from './restart-policy.ts';

/** The time allowed for a start doubles up to this limit. */
const MAX_START_MS = 3_600_000;

/** Returns undefined if the container is healthy, or still has time for its start. */
export function detectFailedCheck(
  state: State,
  service: Service,
  work: ClaimWork,
  { body }: ClaimEntry,
  seen: ObservedContainer,
): FailedHealthCheck | undefined {
  const { name, health, probe: output, failsRequests } = seen;
  const ports = portsNotYetListening(state, service, body, seen);
  if (!ports && (health === 'healthy' || health === 'none'))
    return detectHungServer(state, service, work, body, seen);
  const isClaimed = body.container === name;
  // After a restart of the agent its own check begins with `starting` again.
  const known = isClaimed ? failedHealthCheckIn(body) : undefined;
  const isRefused = seen.isCheckRefused || undefined;
  if (known?.kind === 'never-healthy' && output !== undefined)
    return { ...known, output, isRefused, failsRequests };
  if (known) return { ...known, output: output ?? known.output };
  if (health === 'unhealthy' && isClaimed && isHealthy(body)) return { kind: 'unhealthy', output };
  const afterMs = Math.round(state.now - work.startedAt);
  if (afterMs < startupDeadlineMs(state, service, work, body, seen)) return undefined;
  return { kind: 'never-healthy', afterMs, ports, output, isRefused, failsRequests };
}

/** Returns how long a container may take to become healthy and to listen. */
export function startupDeadlineMs(
  state: State,
  service: Service,
  work: ClaimWork,
  body: ClaimBody,
  seen: ObservedContainer,
): Millis {
  const usualMs = Math.min(Number.MAX_SAFE_INTEGER, Math.ceil(usualStartMs(state, service, work, seen)));
  return Math.max(usualMs, doubledStartMs(body));
}

function usualStartMs(state: State, service: Service, work: ClaimWork, seen: ObservedContainer): Millis {
  const { name, health, healthcheck = service.spec.TaskTemplate.ContainerSpec.Healthcheck } = seen;
  if (health === 'unhealthy') return 0;
  if (health === 'starting') return healthDeadlineMs(state, service, name);
  // With a check, the time for the ports begins when that has passed.
  const checkMs = (work.passedAt ?? work.startedAt) - work.startedAt;
  return checkMs + state.config.tunables.startDeadlineMs + nanosToMs(healthcheck?.StartPeriod);
}

/**
 * Returns twice the time of the previous start if that ran out of time, on whatever host, and otherwise 0
 * (rule C55).
 */
function doubledStartMs({ lastFailure }: ClaimBody): Millis {
  const lastMs = lastFailure?.reason.kind === 'never-healthy' ? lastFailure.reason.afterMs : undefined;
  return Math.min(MAX_START_MS, 2 * (lastMs ?? 0));
}

/** Returns true if the container is to be stopped now. */
export function mustStopUnhealthy(
  state: State,
  service: Service,
  work: ClaimWork,
  entry: ClaimEntry,
  failure: FailedHealthCheck,
): boolean {
  const isOfPorts = failure.kind === 'never-healthy' && failure.ports !== undefined;
  if (service.spec.Labels?.[UNHEALTHY_POLICY_LABEL] === 'restart' && !isOfPorts) return true;
  // The task's previous container still runs, and takes over again.
  if (work.replaces !== undefined) return true;
  const whyStays = whyUnhealthyStays(state, service, entry, failure);
  // Its copy gets older while the old task serves, so a late recovery would hide writes (rule D20).
  if (whyStays === 'data' && isOldVolumeServing(state, service, entry)) return true;
  if (failure.kind === 'never-healthy' && seemsHung(state, service, work, entry.body)) return true;
  if (whyStays !== null) return false;
  if (failure.kind === 'never-healthy') return true;
  if (!isNextToReplace(state, service, entry)) {
    work.replacedAt = undefined;
    return false;
  }
  // Wait one round of checks: replicas notice a common cause, and its end, up to one check apart.
  work.replacedAt ??= state.now + checkRoundMs(state, service, work.container);
  return state.now >= work.replacedAt;
}

export type UnhealthyKeepReason = 'setting' | 'data' | 'restart-policy';

/** Says why a task is not stopped for its check, whatever the other replicas do. Null: it may be stopped. */
export function whyUnhealthyStays(
  state: State,
  service: Service,
  { row, body }: ClaimEntry,
  failure: FailedHealthCheck,
): UnhealthyKeepReason | null {
  const why = whyKeptIfUnhealthy(state, service, row.id);
  if (why !== null) return why;
  const startsAgain = mayRestart(restartPolicyOf(service.spec), null, body.attempts ?? 0);
  return failure.kind === 'unhealthy' && !startsAgain ? 'restart-policy' : null;
}

export const hasHealthyReplica = (state: State, service: Service): boolean =>
  desiredSlots(state, service).some((slot) => servingClaim(state, slot) !== undefined);

/**
 * True if another replica is healthy, none is starting, and this is the first one that waits for its
 * replacement. All hosts read that from the same claims.
 */
function isNextToReplace(state: State, service: Service, own: ClaimEntry): boolean {
  if (!hasHealthyReplica(state, service)) return false;
  const unwell = desiredSlots(state, service)
    .filter((slot) => slot === own.row.id || servingClaim(state, slot) === undefined)
    .flatMap((slot) => entriesOf(state.table, 'claim', slot))
    .filter((claim) => isClaimStarting(claim.body) && claimStatus(state, claim).counts)
    .filter(({ row }) => !lacksAgentOrEngine(state, row.origin));
  if (unwell.some(({ body }) => !failedHealthCheckIn(body))) return false;
  const first = unwell.find(
    (claim) =>
      hasTurnedUnhealthy(claim.body) && !whyUnhealthyStays(state, service, claim, { kind: 'unhealthy' }),
  );
  return first?.row.id === own.row.id;
}
