/**
 * Finds the version to which a task rolls back if it fails early, and takes no requests or switches to a
 * volume on another host. The task's claim records it, on whatever host (rule D8).
 */

import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { isDrained, liveHosts } from '../../membership/verdict/view.ts';
import type { Service } from '../../model/services/read.ts';
import { updatePolicyOf } from '../../model/services/update-policy.ts';
import { volumeHome } from '../../model/volumes/home.ts';
import { slotVolumes, writesVolumes } from '../../model/volumes/of-slot.ts';
import { hasWon, isHealthy } from '../../rows/records/claim.ts';
import type { Generation } from '../../rows/records/generation.ts';
import { entriesOf } from '../../rows/records/table.ts';
import type { ClaimEntry } from '../claims/order.ts';
import { claimStatus } from '../claims/status.ts';
import { outdatesCopy } from '../slots/fallback.ts';
import { replacementInSlot, takesNoRequests } from '../slots/no-requests.ts';
import { mayRollBackSlot, serviceAtGeneration } from '../slots/rollout-rows.ts';

export function slotRollbackTarget(state: State, service: Service, slot: Slot): Generation | undefined {
  const claims = entriesOf(state.table, 'claim', slot);
  const old = claims.find(
    ({ row, body }) => row.group < service.generation && isHealthy(body) && !body.finished,
  );
  if (old) {
    const isElsewhere = old.row.origin !== state.self && !old.body.isJob;
    if (isElsewhere && isSwitchFrom(state, service, slot, old.row.group)) return old.row.group;
    const { needsData } = replacementInSlot(state, service, slot, state.self);
    return !needsData && takesNoRequests(state, service, slot) ? old.row.group : undefined;
  }
  const tries = claims.filter(
    ({ row, body }) => row.group === service.generation && (body.returnsTo || body.ran || hasWon(body)),
  );
  const to = tries[0]?.body.returnsTo;
  if (to === undefined) return undefined;
  // A host on which the new version has run for long enough has cleared the field.
  return tries.every(({ body }) => body.returnsTo === to) ? to : undefined;
}

/** True if the wanted version replaces a volume of this generation, which could still run (rule D20). */
function isSwitchFrom(state: State, service: Service, slot: Slot, generation: Generation): boolean {
  const { fallback, schedule } = service;
  if (!fallback?.generations.includes(generation) || schedule) return false;
  if (!writesVolumes(service) || updatePolicyOf(service).onFailure === 'continue') return false;
  if (!outdatesCopy(state, service, fallback)) return false;
  const volumes = slotVolumes(state, serviceAtGeneration(state, service, generation), slot);
  const homes = volumes.flatMap(({ name }) => volumeHome(state, name) ?? []);
  return homes.every((home) => liveHosts(state).includes(home) && !isDrained(state, home));
}

/** Returns the generation that gets the slot back if this task fails on the volume of another host. */
export function switchRollbackTarget(
  state: State,
  service: Service,
  entry: ClaimEntry,
): Generation | undefined {
  const { returnsTo } = entry.body;
  if (returnsTo === undefined || entry.row.group !== service.generation) return undefined;
  const mayReturn =
    isSwitchFrom(state, service, entry.row.id, returnsTo) && mayRollBackSlot(state, entry, returnsTo);
  return mayReturn ? returnsTo : undefined;
}

/** True if the old task still serves from the volume that this one was to replace. */
export function isOldVolumeServing(state: State, service: Service, entry: ClaimEntry): boolean {
  const to = switchRollbackTarget(state, service, entry);
  return entriesOf(state.table, 'claim', entry.row.id).some(
    (old) => old.row.group === to && isHealthy(old.body) && claimStatus(state, old).counts,
  );
}
