/** Tells whether services have containers, and on which hosts. */

import type { HostId } from '../../base/identity.ts';
import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { bindsPath } from '../../model/services/options/mounts.ts';
import { isGlobal, type Service } from '../../model/services/read.ts';
import { hasWon, isActive } from '../../rows/records/claim.ts';
import { entriesOf } from '../../rows/records/table.ts';
import { claimStatus } from '../claims/status.ts';
import { desiredSlots, publishedClaim, specifiedSlots } from './slots.ts';

/** True if a task of the service runs, is still stopping, or will start without a further command. */
export function hasLiveTasks(state: State, service: Service): boolean {
  const isDue = desiredSlots(state, service).some((slot) => !publishedClaim(state, slot)?.body.finished);
  const claims = specifiedSlots(state, service).flatMap((slot) => entriesOf(state.table, 'claim', slot));
  return isDue || claims.some(({ body }) => isActive(body));
}

/** The container on a lost host counts until another host has taken the slot, and so does a stopped one. */
function hostsOfSlot(state: State, slot: Slot): HostId[] {
  const claims = entriesOf(state.table, 'claim', slot).filter(
    ({ body }) => (hasWon(body) && body.ran) || body.kept,
  );
  const live = claims.filter((claim) => hasWon(claim.body) && claimStatus(state, claim).counts);
  return (live.length > 0 ? live : claims).map(({ row }) => row.origin);
}

/** Lists the hosts whose tasks mount this path, without global services. `only`: the name of the one service that counts. */
export function hostsMounting(state: State, path: string, only?: string): HostId[] {
  const users = [...state.services.values()].filter(
    ({ spec, ownName }) => ownName === (only ?? ownName) && !isGlobal(spec) && bindsPath(spec, path),
  );
  return [...new Set(users.flatMap(({ slots }) => slots).flatMap((slot) => hostsOfSlot(state, slot)))];
}
