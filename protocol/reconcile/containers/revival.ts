/**
 * Chooses the container of a task after a crash or a reboot. It is the same one, unless that keeps failing to
 * start, as a server does beside its stale pid file. The task then tries a new one, and goes back to the old
 * one if that fails too (rule C70).
 */

import type { ClaimEntry } from '../../auction/claims/order.ts';
import { hasTurnedUnhealthy } from '../../auction/claims/unhealthy.ts';
import type { ClaimWork, Revival } from '../../auction/claims/work.ts';
import { isAnyJob, isJobOrNeverRestarts } from '../../auction/jobs/former-runs.ts';
import { stoppedContainerRecord } from '../../auction/slots/stopped-container.ts';
import { isDependencyDown } from '../../auction/start-order/dependency-down.ts';
import type { State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import { isOneOff, type Service } from '../../model/services/read.ts';
import {
  type ClaimBody,
  isHealthy,
  MAX_SET_ASIDE_CONTAINERS,
  MAX_UNPROVEN_START_MS,
} from '../../rows/records/claim.ts';
import { isRevivedServer, seemsHung } from './hung.ts';
import type { TaskEnd } from './last-exit.ts';
import { restartPolicyOf } from './restart-policy.ts';

/** A new container is tried after this many failed starts in a row. */
const MAX_FAILED_STARTS = 3;
/** A program that refuses to start does not end by this signal. */
const SIGKILL_CODE = 137;

/** Returns the record of the task's present container, or else that of the one that it is to start again. */
export function presentContainerRecord(
  state: State,
  work: ClaimWork,
  { row, body }: ClaimEntry,
): ClaimBody['kept'] {
  const seen = state.local.containers.get(work.container);
  if (!seen || seen.state === 'created') return body.kept;
  // A container that has ended at once is not in the claim yet.
  const address = body.container === seen.name ? body.address : (work.address ?? body.address);
  return stoppedContainerRecord(state, { row, body: { ...body, container: seen.name, address } });
}

const wasHealthy = (body: ClaimBody): boolean => isHealthy(body) || hasTurnedUnhealthy(body);

/** Returns the ports that the claim's container listens on, if it is a server that has been ready. */
export function servedPortsOf(state: State, service: Service, body: ClaimBody): Revival['served'] {
  const isServer = body.isChecked || body.listening !== undefined || body.ports.length > 0;
  return isServer && wasHealthy(body) && !isAnyJob(state, service) ? (body.listening ?? []) : undefined;
}

/** Apache, for one, exits with 0 if its pid file says that it is running already. */
export const isRefusalToStart = (state: State, work: ClaimWork, body: ClaimBody, ranMs: Millis): boolean =>
  isRevivedServer(work, body) && ranMs < state.config.tunables.steadyMs;

function isFailedStart(state: State, body: ClaimBody, { reason, kind, ranMs }: TaskEnd): boolean {
  if (reason.kind === 'never-healthy' || reason.kind === 'start-failed') return true;
  if (kind !== 'crash' || reason.kind !== 'exited' || reason.code === SIGKILL_CODE) return false;
  if (body.isChecked && !wasHealthy(body)) return true;
  const wasReady = body.isChecked || body.listening !== undefined;
  return ranMs < (wasReady ? state.config.tunables.steadyMs : MAX_UNPROVEN_START_MS);
}

/** True while a new container on this host is a likelier cure than another host. */
export const awaitsTrial = (state: State, work: ClaimWork, body: ClaimBody, end: TaskEnd): boolean =>
  isRevivedServer(work, body) && !work.revival?.hasTried && isFailedStart(state, body, end);

/**
 * True if a container that has worked fails to start again, perhaps only because of its own files. A new one
 * would not fail so, so this counts as no crash, and needs no pause.
 */
export function isFreeFailure(
  state: State,
  service: Service,
  work: ClaimWork,
  body: ClaimBody,
  end: TaskEnd,
): boolean {
  const { revival } = work;
  if (!revival?.hasWorked || revival.hasTried || body.restarted?.container !== work.container) return false;
  if (!isFailedStart(state, body, end) || isJobOrNeverRestarts(state, service)) return false;
  if (end.reason.kind === 'never-healthy') return seemsHung(state, service, work, body);
  const isLimited = Boolean(restartPolicyOf(service.spec)?.MaxAttempts);
  const mayRepeat = revival.served !== undefined || !isLimited;
  return mayRepeat && !isDependencyDown(state, service);
}

type NextContainer = Pick<ClaimBody, 'kept' | 'setAside'>;

export function returnToOldContainer(
  state: State,
  { row, body }: ClaimEntry,
  { container, address }: NonNullable<Revival['trial']>,
): NextContainer {
  return {
    kept: stoppedContainerRecord(state, { row, body: { ...body, container, address } }),
    setAside: nonEmpty(body.setAside?.filter((name) => name !== container)),
  };
}

/**
 * Returns the fields of the claim that name the container for the next start. `isLastTry`: if that start
 * fails, no other follows.
 */
export function chooseNextContainer(
  state: State,
  service: Service,
  work: ClaimWork,
  entry: ClaimEntry,
  end: TaskEnd & { isLastTry?: boolean },
): NextContainer {
  if (service.schedule || isOneOff(service)) return {};
  const { body } = entry;
  const before = work.revival ?? { failedStarts: 0 };
  const hasCrashed = end.kind === 'crash';
  const served = hasCrashed ? (servedPortsOf(state, service, body) ?? before.served) : undefined;
  const isHung = end.reason.kind === 'never-healthy' && seemsHung(state, service, work, body);
  const kept = presentContainerRecord(state, work, entry);
  work.unfit = undefined;
  if (!isFailedStart(state, body, end)) {
    work.revival = { failedStarts: 0, served, hasWorked: hasCrashed };
    return { kept };
  }
  const revival: Revival = {
    failedStarts: before.trial ? 0 : before.failedStarts + Number(!isDependencyDown(state, service)),
    served: before.served ?? served,
    hasWorked: before.hasWorked,
    hasTried: before.hasTried || before.trial !== undefined,
  };
  work.revival = revival;
  if (before.trial) return returnToOldContainer(state, entry, before.trial);
  const limit = end.isLastTry || isHung || before.isRecheck ? 1 : MAX_FAILED_STARTS;
  if (!kept || revival.failedStarts < limit) return { kept };
  work.unfit = kept.container;
  revival.trial = {
    container: kept.container,
    address: kept.address,
    followsHang: isHung && !before.isRecheck,
  };
  return { kept };
}

const nonEmpty = (names: string[] | undefined): string[] | undefined => (names?.length ? names : undefined);

/** Returns the old containers that stay once the task has the container that it tries. */
export function containersSetAside({ revival }: ClaimWork, { setAside }: ClaimBody): ClaimBody['setAside'] {
  if (!revival?.trial) return setAside;
  return [...(setAside ?? []), revival.trial.container].slice(-MAX_SET_ASIDE_CONTAINERS);
}
