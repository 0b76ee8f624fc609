/**
 * Crash loops: a service that fails too often on one host is left to other hosts, until the failures are old
 * or the service has a new version. The host's claims show the crash loop, so that all hosts compute the same
 * winner and can tell the reason (rule C17).
 */

import type { FailureRecord } from '../../base/reasons/reason.ts';
import { slotService, splitClaimId } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { claimsOfHost } from '../../membership/verdict/endpoints.ts';
import type { Service } from '../../model/services/read.ts';
import type { ClaimEntry } from '../claims/order.ts';
import { writeClaim } from '../claims/write.ts';
import { isWantedGeneration } from '../slots/rollout-rows.ts';

/** Counts the recent failures of all tasks of a service on this host, without those of older versions. */
function recentFailures(state: State, service: Service): number {
  const since = state.now - state.config.tunables.quarantineWindowMs;
  let count = 0;
  for (const [claim, { slot, at }] of state.local.failures) {
    if (slotService(slot) !== service.id) continue;
    if (!isWantedGeneration(state, service, slot, splitClaimId(claim).generation)) continue;
    count += at.filter((failedAt) => failedAt > since).length;
  }
  return count;
}

/** Returns how often the service has failed on this host, or undefined if that is no crash loop. */
export function crashLoopFailures(state: State, service: Service): number | undefined {
  const count = recentFailures(state, service);
  return count < state.config.tunables.quarantineFailures ? undefined : count;
}

/** Returns the crash loop that a claim shows, or undefined if the claim is of an older version. */
export function crashLoopIn(state: State, { row, body }: ClaimEntry): FailureRecord | undefined {
  const service = state.services.get(slotService(row.id));
  return service && isWantedGeneration(state, service, row.id, row.group) ? body.crashLoop : undefined;
}

/**
 * Removes crash loops from own claims once the failures are old. An agent that has restarted knows of no
 * failures, so it removes all.
 */
export function expireCrashLoops(state: State): void {
  for (const entry of claimsOfHost(state, state.self)) {
    if (entry.body.crashLoop === undefined) continue;
    const service = state.services.get(slotService(entry.row.id));
    if (!service || crashLoopIn(state, entry) === undefined || crashLoopFailures(state, service)) continue;
    writeClaim(state, entry.row.id, entry.row.group, { ...entry.body, crashLoop: undefined });
  }
}
