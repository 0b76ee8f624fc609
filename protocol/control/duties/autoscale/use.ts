/**
 * Tells from the reports of the hosts how much CPU a service surely needs, and whether it surely has a
 * replica to spare (rules U20, U22).
 */

import { onceHealthyClaim, viewSlot } from '../../../auction/slots/slots.ts';
import type { HostId } from '../../../base/identity.ts';
import type { Slot } from '../../../base/slot.ts';
import type { State } from '../../../base/state.ts';
import { nanosToMs } from '../../../base/time.ts';
import { conditionOf } from '../../../membership/verdict/condition.ts';
import { hostState, presentHosts } from '../../../membership/verdict/view.ts';
import { isAutoscaledReplica } from '../../../model/services/autoscale.ts';
import type { Service } from '../../../model/services/read.ts';
import type { AutoscaleReport } from '../../../reconcile/containers/used-cpu.ts';
import { isHealthy } from '../../../rows/records/claim.ts';
import { claimAgeMs } from '../../../views/queries/update.ts';

/** The report of each host that has answered. */
export type AutoscaleReports = Record<HostId, AutoscaleReport>;

/** The figures show the effect of a new replica once it has served for two measurements. */
const SETTLE_MS = 30_000;
/** Replicas on a host this busy may use little only because they get little. */
const SATURATED_MILLE = 900;

const sum = (amounts: readonly number[]): number => amounts.reduce((all, one) => all + one, 0);

function replicaIn(state: State, slot: Slot, reports: AutoscaleReports) {
  const claim = onceHealthyClaim(state, slot);
  const report = claim && reports[claim.row.origin];
  return { claim, report, rate: report?.replicas[claim?.body.containerId ?? ''] };
}

/**
 * Returns the cores that the service uses for its work; null while that is not known. A young replica counts
 * with no more than the mean of the older ones, and one without a figure with that mean.
 */
export function coresForScaleUp(state: State, service: Service, reports: AutoscaleReports): number | null {
  const startPeriodMs = nanosToMs(service.spec.TaskTemplate.ContainerSpec.Healthcheck?.StartPeriod);
  const warmUpMs = Math.max(state.config.tunables.autoscaleWarmUpMs, startPeriodMs);
  const warm: number[] = [];
  const young: number[] = [];
  for (const slot of service.slots) {
    const { claim, rate } = replicaIn(state, slot, reports);
    if (!claim) return null;
    if (rate && rate.upMs >= warmUpMs) warm.push(rate.cpuMille);
    else if (claimAgeMs(state, claim) < (rate ? SETTLE_MS : 2 * SETTLE_MS)) return null;
    else young.push(rate?.cpuMille ?? Number.POSITIVE_INFINITY);
  }
  if (warm.length === 0) return null;
  const mean = sum(warm) / warm.length;
  return (sum(warm) + sum(young.map((mille) => Math.min(mille, mean)))) / 1000;
}

/** True if a replica's host is saturated, and has been for so long that no start-up explains it. */
export const hasStarvedReplica = (state: State, service: Service, reports: AutoscaleReports): boolean =>
  service.slots.some((slot) => {
    const { claim, report } = replicaIn(state, slot, reports);
    if (!claim || !report || report.cpuMille < SATURATED_MILLE) return false;
    return conditionOf(state, claim.row.origin).strain.includes('processor');
  });

const lacksHost = (state: State, service: Service, slot: Slot): boolean =>
  isAutoscaledReplica(service, slot) && state.openSlots.get(slot)?.expected === null;

/**
 * Returns the cores that all replicas use together; null if there is any doubt that this shows the whole
 * demand. An added replica that no host has room for counts with the mean of the others. Otherwise it would
 * keep the service from ever shrinking.
 */
export function coresForScaleDown(state: State, service: Service, reports: AutoscaleReports): number | null {
  const isAway = (host: HostId): boolean => hostState(state, host) !== 'alive' || !reports[host];
  if (presentHosts(state).some(isAway)) return null;
  const placed = service.slots.filter((slot) => !lacksHost(state, service, slot));
  let mille = 0;
  for (const slot of placed) {
    const { claim, report, rate } = replicaIn(state, slot, reports);
    if (!rate || !report || report.cpuMille >= SATURATED_MILLE || !isHealthy(claim?.body)) return null;
    // The task is being replaced, as in a drain.
    if (viewSlot(state, service, slot).holder !== claim) return null;
    mille += rate.cpuMille;
  }
  return (mille * service.slots.length) / placed.length / 1000;
}
