/** Tells whether the services that a deploy has waited for work by now (rule C91). */

import { failedHealthCheckIn } from '../../auction/claims/unhealthy.ts';
import { wantedVersionClaims } from '../../auction/slots/rollout-rows.ts';
import { desiredSlots } from '../../auction/slots/slots.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { State } from '../../base/state.ts';
import { serviceNamed } from '../../model/services/find.ts';
import type { Service } from '../../model/services/read.ts';
import { isStopped } from '../../model/services/read.ts';
import { askedRelease } from '../../model/services/releases/list.ts';
import type { ClaimBody } from '../../rows/records/claim.ts';
import { isHealthy } from '../../rows/records/claim.ts';
import { repeatedCrashes } from '../trial/crashes.ts';
import { serviceInfo } from './services.ts';
import { serviceTasks } from './tasks.ts';
import { updateProgressInfo } from './update.ts';

export const hasUnfinishedUpdate = (state: State, service: Service): boolean =>
  updateProgressInfo(state, service).update !== null;

export function isServiceFailing(state: State, service: Service): boolean {
  const { running, desired } = serviceInfo(state, service);
  return (
    running < desired || hasUnfinishedUpdate(state, service) || repeatedCrashes(state, service) !== undefined
  );
}

/** Lists the services that the deferred removals of this one wait for. */
export const awaitedServices = (state: State, { deferred }: Service): Service[] =>
  (deferred?.awaits ?? []).flatMap((name) => serviceNamed(state, name) ?? []);

/**
 * True if the service has deferred removals that wait for another service, which still fails and is not among
 * `steps`.
 */
export function waitsForFailingService(
  state: State,
  service: Service,
  steps: readonly { spec: ServiceSpec }[],
): boolean {
  return awaitedServices(state, service)
    .filter(({ ownName }) => steps.every(({ spec }) => spec.Name !== ownName))
    .some((other) => isServiceFailing(state, other));
}

/** No claim tells how long a container ran before a reboot, so an older service may have worked. */
const MAX_EARLY_MS = 10 * 60_000;

/**
 * True if the service is down, and none of its containers has run for long. As after an early crash in an
 * update, the previous version may then have the data again (rule D8).
 */
export function hasFailedEarly(state: State, service: Service): boolean {
  if (isStopped(service) || !askedRelease(service.releases)?.isNew) return false;
  const tasks = serviceTasks(state, service);
  const isYoung = state.wall - (askedRelease(service.releases)?.at ?? 0) < MAX_EARLY_MS;
  // A task is also pending while its host is down, however well it has worked there.
  const hasKeptRunning = (body: ClaimBody): boolean => isHealthy(body) || !!failedHealthCheckIn(body);
  const hasOnlyFailed = (body: ClaimBody): boolean =>
    isYoung && body.lastFailure !== undefined && !hasKeptRunning(body) && !body.lastExit?.lateCrashes.length;
  return (
    tasks.length > 0 &&
    tasks.every((task) => task.state === 'failed' || task.state === 'pending') &&
    desiredSlots(state, service)
      .flatMap((slot) => wantedVersionClaims(state, service, slot))
      .every(({ body }) => !body.ran || hasOnlyFailed(body))
  );
}
