/** Tells whether services have containers, and on which hosts. */

import type { HostId } from '../../base/identity.ts';
import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { bindsPath } from '../../model/services/options/mounts.ts';
import { isGlobal, type Service } from '../../model/services/read.ts';
import { hasWon, isClaimActive } from '../../rows/records/claim.ts';
import { entriesOf } from '../../rows/records/table.ts';
import { desiredSlots, servingClaim, specifiedSlots } from './slots.ts';

/** True if a task of the service runs, is still stopping, or will start without a further command. */
export function hasLiveTasks(state: State, service: Service): boolean {
  const isDue = desiredSlots(state, service).some((slot) => !servingClaim(state, slot)?.body.finished);
  const claims = specifiedSlots(state, service).flatMap((slot) => entriesOf(state.table, 'claim', slot));
  return isDue || claims.some(({ body }) => isClaimActive(body));
}

/**
 * A stopped container counts unless the task runs elsewhere. One on a lost host counts, since that may only
 * be cut off.
 */
function hostsOfSlot(state: State, slot: Slot): HostId[] {
  const claims = entriesOf(state.table, 'claim', slot);
  const started = claims.filter(({ body }) => hasWon(body) && body.ran);
  const stopped = claims.filter(({ body }) => body.kept);
  return (started.length > 0 ? started : stopped).map(({ row }) => row.origin);
}

/**
 * Lists the hosts whose tasks mount this path, without global services. `only`: the name of the one service
 * that counts.
 */
export function hostsMounting(state: State, path: string, only?: string): HostId[] {
  const users = [...state.services.values()].filter(
    ({ spec, ownName }) => ownName === (only ?? ownName) && !isGlobal(spec) && bindsPath(spec, path),
  );
  return [...new Set(users.flatMap(({ slots }) => slots).flatMap((slot) => hostsOfSlot(state, slot)))];
}
