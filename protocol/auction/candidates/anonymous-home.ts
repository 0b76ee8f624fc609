/**
 * Keeps a slot on the host that has its anonymous volumes, for as long as that host is there and may run it
 * (rule D19).
 */

import type { HostId } from '../../base/identity.ts';
import { type Slot, slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { isRebooting, isShuttingDown } from '../../membership/verdict/shutdown.ts';
import { hostState, isDrained } from '../../membership/verdict/view.ts';
import { colocatedServices, colocatedSlots } from '../../model/services/groups.ts';
import { isGlobal, type Service } from '../../model/services/read.ts';
import {
  type AnonymousVolumeRecord,
  anonymousDatabaseVolumes,
  hasFiles,
  inheritedAnonymousVolumes,
  isAnonymousGivenUp,
} from '../../model/volumes/anonymous.ts';
import { homesOnOtherHosts } from '../../model/volumes/home.ts';
import { sourcesByTarget } from '../../model/volumes/of-slot.ts';
import { isLostHost } from '../../model/volumes/standbys.ts';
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
  const database = pinningDatabase(state, slot);
  if (database) return database.host === host ? undefined : database.host;
  const homes = group
    .flatMap((one) => inheritedAnonymousVolumes(state, one).map((volume) => volume.host))
    .filter((home) => !isLostHost(state, home) && !isDrained(state, home) && !isShuttingDown(state, home))
    .filter((home) => canRunGroup(state, home, colocatedServices(state, slot), true))
    .filter((home) => homesOnOtherHosts(state, service, slot, home).length === 0);
  return homes.includes(host) ? undefined : homes[0];
}

/**
 * Returns the database that binds the slot's group to its host, also to a lost or drained one. A deploy may
 * still rule that host out.
 */
export function pinningDatabase(state: State, slot: Slot): AnonymousVolumeRecord | undefined {
  const group = state.table.unnamedBySlot.size === 0 ? [] : colocatedSlots(state, slot);
  const users = group.flatMap((one) => state.services.get(slotService(one)) ?? []);
  if (users.some(({ spec }) => isGlobal(spec))) return undefined;
  return group
    .flatMap((one) => [...anonymousDatabaseVolumes(state, one), ...keptInShutdown(state, one)])
    .filter((one) => !isReplacedElsewhere(state, one))
    .find(({ host }) => isLostHost(state, host) || canRunGroup(state, host, users, true));
}

/**
 * True if a named volume on another host is now mounted at the anonymous volume's path. No host could run a
 * task that needs both.
 */
function isReplacedElsewhere(state: State, { slot, path, host }: AnonymousVolumeRecord): boolean {
  const service = state.services.get(slotService(slot));
  if (!service || !sourcesByTarget(service.spec).has(path)) return false;
  return homesOnOtherHosts(state, service, slot, host).length > 0;
}

/**
 * Lists the slot's volumes with files on a host that reboots (rule V26). They still count just after its
 * return, since its record may arrive before its heartbeats. They yield to named volumes that have failed
 * over.
 */
function keptInShutdown(state: State, slot: Slot): AnonymousVolumeRecord[] {
  const service = state.services.get(slotService(slot));
  const isAwaited = (host: HostId): boolean =>
    service !== undefined &&
    isRebooting(state, host) &&
    !isDrained(state, host) &&
    hostState(state, host) !== 'left' &&
    homesOnOtherHosts(state, service, slot, host).length === 0;
  const latest = new Map(inheritedAnonymousVolumes(state, slot).map((one) => [one.path, one]));
  return [...latest.values()].filter(
    (one) => isAwaited(one.host) && (hasFiles(one) || one.hasRdb) && !isAnonymousGivenUp(state, one),
  );
}
