/**
 * Follows the CPU use of each replica through the restarts of its containers, from the reports of the hosts
 * (rule U20).
 */

import type { ClaimEntry } from '../../../auction/claims/order.ts';
import { onceHealthyClaim } from '../../../auction/slots/slots.ts';
import type { HostId } from '../../../base/identity.ts';
import type { CpuRate } from '../../../base/load.ts';
import type { Slot } from '../../../base/slot.ts';
import type { State } from '../../../base/state.ts';
import type { Millis } from '../../../base/time.ts';
import { cpuLimitOf } from '../../../model/services/autoscale.ts';
import type { Service } from '../../../model/services/read.ts';
import type { AutoscaleReport } from '../../../reconcile/containers/used-cpu.ts';
import { isHealthy, MAX_UNPROVEN_START_MS } from '../../../rows/records/claim.ts';
import { claimAgeMs } from '../../../views/queries/update.ts';

/** The report of each host that has answered. */
export type AutoscaleReports = Record<HostId, AutoscaleReport>;

/**
 * The shares of the target above which a service grows, and below which it shrinks. Noise between them
 * changes nothing.
 */
export const BUSY = 1.1;
export const CALM = 0.75;
/** This share of the CPU limit, or of one thread's core, counts as the target if that is higher. */
const MAX_TARGET_SHARE = 0.8;
/** The replacement of an unhealthy container, and the first measurements after it, take less time. */
const MAX_UNMEASURED_MS = 180_000;
/** A figure shows the work of a replica once it has served for two measurements. */
export const SETTLE_MS = 30_000;

export interface CpuUse {
  /** the cores that are used */
  cores: number;
  /** what counts against the target: more than `cores` if the target is out of reach */
  load: number;
}

/** The last figure of a replica. */
interface Reading extends CpuUse {
  at: Millis;
  generation: string;
  /** the age of its container at that time */
  upMs: Millis;
  /** since when its version has been busy whenever it served; absent: it is not */
  busySince: Millis | undefined;
  /** it uses about its whole CPU limit, or one thread's whole core */
  isAtLimit: boolean;
}

export type Readings = ReadonlyMap<Slot, Reading>;

export function replicaIn(state: State, slot: Slot, reports: AutoscaleReports) {
  const claim = onceHealthyClaim(state, slot);
  const report = claim && reports[claim.row.origin];
  return { claim, report, rate: report?.replicas[claim?.body.containerId ?? ''] };
}

/** False while the container may be busy with a start that it will not survive. */
function hasServed({ body }: ClaimEntry, { upMs }: CpuRate): boolean {
  if (body.isChecked || body.listening) return true;
  return Boolean(body.lastExit?.cleanEnds) || (upMs >= MAX_UNPROVEN_START_MS && !body.isNotListening);
}

export function readReplicas(
  state: State,
  service: Service,
  target: number,
  reports: AutoscaleReports,
  before: Readings | undefined,
): Readings {
  const limit = cpuLimitOf(service.spec);
  const readings = new Map<Slot, Reading>();
  for (const slot of service.slots) {
    const { claim, rate } = replicaIn(state, slot, reports);
    const generation = claim?.row.group;
    const held = before?.get(slot);
    const isValid = held && state.now - held.at <= MAX_UNMEASURED_MS;
    const last = isValid && held.generation === (generation ?? held.generation) ? held : undefined;
    if (last) readings.set(slot, last);
    if (!claim || !rate) continue;
    const cores = rate.cpuMille / 1000;
    const share = Math.max(cores / limit, (rate.threadMille ?? 0) / 1000);
    const load = Math.max(cores, (share * target) / MAX_TARGET_SHARE);
    const isBusy = load > BUSY * target;
    // A replica that has been out of service is idle, however many visitors there are.
    const wasInService = isHealthy(claim.body) && claimAgeMs(state, claim) >= SETTLE_MS;
    if (!isBusy && !wasInService && last?.busySince !== undefined) continue;
    const busySince = isBusy
      ? (last?.busySince ?? (hasServed(claim, rate) ? state.now : undefined))
      : undefined;
    // A container that has not served does not prolong what an earlier one has begun.
    if (busySince !== undefined && !hasServed(claim, rate)) continue;
    readings.set(slot, {
      cores,
      load,
      at: state.now,
      generation: claim.row.group,
      upMs: rate.upMs,
      busySince,
      isAtLimit: share > BUSY * MAX_TARGET_SHARE,
    });
  }
  return readings;
}
