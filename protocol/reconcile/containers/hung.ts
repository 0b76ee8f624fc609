/** Tells a server that hangs beside a lock of its last run from one that is slow to start (rule C70). */

import type { FailedHealthCheck } from '../../auction/claims/unhealthy.ts';
import type { ClaimWork } from '../../auction/claims/work.ts';
import { isDependencyDown } from '../../auction/start-order/dependency-down.ts';
import { whyKeptIfUnhealthy } from '../../auction/updates/left-running.ts';
import type { ObservedContainer } from '../../base/engine.ts';
import { cleanPath } from '../../base/formats/folder.ts';
import type { CpuRate } from '../../base/load.ts';
import type { State } from '../../base/state.ts';
import { checkedMountsOf } from '../../model/services/options/mounts.ts';
import type { Service } from '../../model/services/read.ts';
import { isDatabasePath } from '../../model/volumes/anonymous.ts';
import { inheritedAnonymousVolumes } from '../../model/volumes/inherited.ts';
import type { ClaimBody } from '../../rows/records/claim.ts';

/** Health checks use some CPU too. */
const MAX_IDLE_CPU_MILLE = 50;
const MIN_IDLE_READINGS = 2;
/** A busy server may be recovering its data, but it may also spin on its lock. */
const MAX_BUSY_START_MS = 15 * 60_000;

/** True if the task has started the container again in which its server was cut off. */
export const isRevivedServer = ({ revival, container }: ClaimWork, { restarted }: ClaimBody): boolean =>
  revival?.served !== undefined && restarted?.container === container;

export function noteIdleServers({ local }: State, rates: Record<string, CpuRate>): void {
  for (const { revival, container } of local.work.values()) {
    const rate = rates[local.containers.get(container)?.id ?? ''];
    if (!revival || !rate) continue;
    revival.idleReadings = rate.cpuMille > MAX_IDLE_CPU_MILLE ? 0 : (revival.idleReadings ?? 0) + 1;
  }
}

function hasKnownDatabase(state: State, service: Service, { slot }: ClaimWork): boolean {
  const mounted = checkedMountsOf(service.spec.TaskTemplate).map(({ Target }) => cleanPath(Target));
  const anonymous = inheritedAnonymousVolumes(state, slot).map(({ path }) => path);
  return [...mounted, ...anonymous].some(isDatabasePath);
}

/**
 * True if a revived server that has missed the deadline of its start makes no progress. The recovery of a
 * known database is never cut short.
 */
export function seemsHung(state: State, service: Service, work: ClaimWork, body: ClaimBody): boolean {
  if (!isRevivedServer(work, body) || whyKeptIfUnhealthy(state, service, work.slot) === 'setting')
    return false;
  if (hasKnownDatabase(state, service, work) || isDependencyDown(state, service)) return false;
  const isIdle = (work.revival?.idleReadings ?? 0) >= MIN_IDLE_READINGS;
  return isIdle || state.now - work.startedAt >= MAX_BUSY_START_MS;
}

/** Finds a revived server without a health check that has not listened again in time. */
export function detectHungServer(
  state: State,
  service: Service,
  work: ClaimWork,
  body: ClaimBody,
  { health, listening }: ObservedContainer,
): FailedHealthCheck | undefined {
  const ports = work.revival?.served ?? [];
  if (ports.length === 0 || health !== 'none' || listening?.length !== 0) return undefined;
  const afterMs = Math.round(state.now - work.startedAt);
  const isHung = afterMs >= state.config.tunables.startDeadlineMs && seemsHung(state, service, work, body);
  return isHung ? { kind: 'never-healthy', afterMs, ports } : undefined;
}
