/**
 * Keeps a slot on the host of its anonymous volumes while that host is there and may run it, even if they
 * seem untouched: a program may write its first file when it stops (rule D19).
 */

import type { HostId } from '../../base/identity.ts';
import { type Slot, slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { isLostHost } from '../../membership/verdict/lost.ts';
import { isShuttingDown } from '../../membership/verdict/shutdown.ts';
import { isDrained } from '../../membership/verdict/view.ts';
import { colocatedServices, colocatedSlots } from '../../model/services/groups.ts';
import { isGlobal, type Service } from '../../model/services/read.ts';
import { anonymousDataOf } from '../../model/volumes/anonymous-data.ts';
import { homesOnOtherHosts } from '../../model/volumes/home.ts';
import { inheritedAnonymousVolumes } from '../../model/volumes/inherited.ts';
import { canRunGroup } from '../filters/feasible.ts';

/**
 * Returns the host whose anonymous volumes keep the slot there. Undefined if that is `host` itself, or the
 * slot may run anywhere.
 */
export function otherAnonymousVolumeHost(
  state: State,
  service: Service,
  slot: Slot,
  host: HostId,
): HostId | undefined {
  if (state.table.unnamedBySlot.size === 0 || isGlobal(service.spec)) return undefined;
  const group = colocatedSlots(state, slot);
  // Co-located tasks follow their leader, so only the leader is pinned, by the volumes of the whole group.
  if (group[0] !== slot) return undefined;
  if (group.some((one) => hasAnonymousData(state, one))) return undefined;
  const homes = group
    .flatMap((one) => inheritedAnonymousVolumes(state, one).map((volume) => volume.host))
    .filter((home) => !isLostHost(state, home) && !isDrained(state, home) && !isShuttingDown(state, home))
    .filter((home) => canRunGroup(state, home, colocatedServices(state, slot), true))
    .filter((home) => homesOnOtherHosts(state, service, slot, home).length === 0);
  return homes.includes(host) ? undefined : homes[0];
}

/** Such volumes decide alone. */
function hasAnonymousData(state: State, slot: Slot): boolean {
  const service = state.services.get(slotService(slot));
  return service !== undefined && anonymousDataOf(state, service, slot).length > 0;
}
