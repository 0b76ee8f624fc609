/** Lets the containers of a removed service ask for names as before, until they have ended (rule L15). */

import { slotIndex, splitClaimId } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { runningContainersOf } from '../overlay/ending.ts';
import type { ZoneService } from './zone-view.ts';

/** Returns null once no container of the service runs on this host. */
export function removedZoneService(state: State, id: string): ZoneService | null {
  const last = state.zone.services.get(id);
  if (!last) return null;
  const clients = runningContainersOf(state, id).flatMap(({ address, claim }): [string, string][] =>
    address ? [[address, slotIndex(splitClaimId(claim).slot)]] : [],
  );
  const { starting, addresses, hostname, ...kept } = last;
  return clients.length > 0 ? { ...kept, isRemoved: true, tasks: [], clients } : null;
}
