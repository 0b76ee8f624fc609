/**
 * Keeps the CPU use of this host's autoscaled replicas, and reports it to the host that scales them. Nothing
 * of it is stored (rule R11).
 */

import { ownCandidate } from '../../auction/candidates/candidates.ts';
import type { CpuRate } from '../../base/load.ts';
import { slotService, splitClaimId } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';

const MAX_AGE_MS = 60_000;

export interface CpuRates {
  last: CpuRate;
  before: CpuRate | undefined;
  at: Millis;
}

export interface AutoscaleReport {
  /** of the whole host, in thousandths of all cores */
  cpuMille: number;
  /** the room that it has for further replicas */
  idleNanoCpus: number;
  headroomBytes: number;
  /** the mean of the last two rates, by the ids of containers */
  replicas: Record<string, CpuRate & { threadMille: number | undefined }>;
}

export function noteUsedCpu({ local, services, now }: State, rates: Record<string, CpuRate>): void {
  const kept = local.cpuRates;
  local.cpuRates = new Map();
  for (const { id, claim } of local.containers.values()) {
    if (!services.get(slotService(splitClaimId(claim).slot))?.autoscale) continue;
    const last = rates[id];
    const held = kept.get(id);
    const recent = held && now - held.at <= MAX_AGE_MS ? held : undefined;
    if (last) local.cpuRates.set(id, { last, before: recent?.last, at: now });
    else if (recent) local.cpuRates.set(id, recent);
  }
}

export function autoscaleReport(state: State): AutoscaleReport {
  const replicas: AutoscaleReport['replicas'] = {};
  for (const [id, { last, before, at }] of state.local.cpuRates) {
    if (!before || state.now - at > MAX_AGE_MS) continue;
    // The age at the first of the two intervals counts, so that neither has the container's start-up in it.
    const upMs = Math.min(last.upMs, before.upMs);
    replicas[id] = {
      cpuMille: whole((last.cpuMille + before.cpuMille) / 2),
      threadMille: whole(((last.threadMille ?? 0) + (before.threadMille ?? 0)) / 2),
      upMs: whole(upMs),
    };
  }
  const { idleNanoCpus, headroomBytes } = ownCandidate(state);
  return {
    cpuMille: whole(state.local.usage.cpuMille),
    idleNanoCpus: whole(idleNanoCpus),
    headroomBytes: whole(headroomBytes),
    replicas,
  };
}

const whole = (amount: number): number => Math.max(0, Math.round(amount));
