/**
 * Tells how much CPU a service surely needs, and whether it surely has a replica to spare (rules U20, U22).
 */

import { viewSlot } from '../../../auction/slots/slots.ts';
import type { HostId } from '../../../base/identity.ts';
import type { Slot } from '../../../base/slot.ts';
import type { State } from '../../../base/state.ts';
import { nanosToMs } from '../../../base/time.ts';
import { conditionOf } from '../../../membership/verdict/condition.ts';
import { hostState, presentHosts } from '../../../membership/verdict/view.ts';
import { isAutoscaledReplica } from '../../../model/services/autoscale.ts';
import type { Service } from '../../../model/services/read.ts';
import { isHealthy } from '../../../rows/records/claim.ts';
import { claimAgeMs } from '../../../views/queries/update.ts';
import { type AutoscaleReports, type CpuUse, type Readings, replicaIn, SETTLE_MS } from './readings.ts';

/** Replicas on a host this busy may use little only because they get little. */
const SATURATED_MILLE = 900;

/** Adds up the uses, as if `count` replicas used as much on average. */
function totalUse(uses: readonly CpuUse[], count = uses.length): CpuUse {
  const total = (key: keyof CpuUse) => (uses.reduce((all, one) => all + one[key], 0) * count) / uses.length;
  return { cores: total('cores'), load: total('load') };
}

/** How long a replica may be busy with its start-up. */
export function warmUpMsOf(state: State, { spec }: Service): number {
  const startPeriodMs = nanosToMs(spec.TaskTemplate.ContainerSpec.Healthcheck?.StartPeriod);
  return Math.max(state.config.tunables.autoscaleWarmUpMs, startPeriodMs);
}

/**
 * Returns what the service uses for its work; null while that is not known. A replica is young until its
 * container has run, or its version has been busy, for the time of a start-up. It counts with no more than
 * the mean of the older ones, and one without a figure with that mean.
 */
export function useForScaleUp(
  state: State,
  service: Service,
  reports: AutoscaleReports,
  readings: Readings,
): CpuUse | null {
  const warmUpMs = warmUpMsOf(state, service);
  const warm: CpuUse[] = [];
  const young: (CpuUse | undefined)[] = [];
  for (const slot of service.slots) {
    const { claim, report, rate } = replicaIn(state, slot, reports);
    const last = readings.get(slot);
    // While a replica is away, the others do its work too. Only one that was busy itself counts meanwhile.
    const isBusy =
      last?.busySince !== undefined && (report !== undefined || isRestarting(state, service, slot));
    const reading = isBusy || rate ? last : undefined;
    const ageMs = reading ? Math.max(reading.upMs, reading.at - (reading.busySince ?? reading.at)) : 0;
    if (reading && ageMs >= warmUpMs) warm.push(reading);
    else if (
      (isBusy && ageMs >= SETTLE_MS) ||
      (claim && claimAgeMs(state, claim) >= (rate ? SETTLE_MS : 2 * SETTLE_MS))
    )
      young.push(reading);
    else return null;
  }
  if (warm.length === 0) return null;
  const mean = totalUse(warm, 1);
  return totalUse([...warm, ...young.map((use) => (use && use.load < mean.load ? use : mean))]);
}

/** True if a live host holds the slot, and has started its task again. */
function isRestarting(state: State, service: Service, slot: Slot): boolean {
  const { holder } = viewSlot(state, service, slot);
  return holder?.body.lastExit !== undefined && hostState(state, holder.row.origin) === 'alive';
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
 * Returns what all replicas use together; null if there is any doubt that this shows the whole demand. An
 * added replica that no host has room for counts with the mean of the others, and a worker that has just
 * ended itself with its last figure. Otherwise they would keep the service from ever shrinking.
 */
export function useForScaleDown(
  state: State,
  service: Service,
  reports: AutoscaleReports,
  readings: Readings,
): CpuUse | null {
  const isAway = (host: HostId): boolean => hostState(state, host) !== 'alive' || !reports[host];
  if (presentHosts(state).some(isAway)) return null;
  const uses: CpuUse[] = [];
  for (const slot of service.slots.filter((one) => !lacksHost(state, service, one))) {
    const { claim, rate } = replicaIn(state, slot, reports);
    const { holder } = viewSlot(state, service, slot);
    const report = holder && reports[holder.row.origin];
    const reading = readings.get(slot);
    if (!reading || !report || report.cpuMille >= SATURATED_MILLE) return null;
    // Another claim serves while the task is being replaced, as in a drain.
    const isMeasured = rate !== undefined && claim === holder && isHealthy(claim?.body);
    if (!isMeasured && (rate || !holder.body.lastExit?.cleanEnds)) return null;
    uses.push(reading);
  }
  return totalUse(uses, service.slots.length);
}
