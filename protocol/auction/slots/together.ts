/**
 * Tells where a task has to run because it is co-located with other tasks (rule C40). The leader of the group
 * is placed first, and the other tasks follow it.
 */

import type { HostId } from '../../base/identity.ts';
import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { hostName, hostState } from '../../membership/verdict/view.ts';
import { colocationLeader } from '../../model/services/groups.ts';
import { hasWon } from '../../rows/records/claim.ts';
import { entriesOf } from '../../rows/records/table.ts';
import { compareClaims } from '../claims/order.ts';
import { claimStatus } from '../claims/status.ts';
import { taskName } from './task-name.ts';

/** The host that has the slot now, or the better one of two during an update. */
function hostOfSlot(state: State, slot: Slot): HostId | null {
  const [best] = entriesOf(state.table, 'claim', slot)
    .filter((entry) => hasWon(entry.body) && claimStatus(state, entry).counts)
    .sort(compareClaims);
  return best?.row.origin ?? null;
}

/** Returns why the slot cannot run on this host, or null. */
export function whyLeaderElsewhere(state: State, host: HostId, slot: Slot): string | null {
  const leader = colocationLeader(state, slot);
  if (leader === slot) return null;
  const place = hostOfSlot(state, leader) ?? state.openSlots.get(leader)?.expected ?? null;
  if (place === host) return null;
  const name = taskName(state, leader);
  return place === null
    ? `waiting for a host for ${name}, which must run on the same host`
    : `must run together with ${name} on ${hostName(state, place)}`;
}

/**
 * Returns true if the task's leader has moved to another host. The task serves until its replacement runs
 * there.
 */
export function hasLeaderMovedAway(state: State, slot: Slot, host: HostId): boolean {
  const leader = colocationLeader(state, slot);
  const place = leader === slot ? null : hostOfSlot(state, leader);
  return place !== null && place !== host && hostState(state, place) === 'alive';
}

/** Returns true if the leader of this slot is on this host, so that the slot cannot move without it. */
export function isGroupLeaderHere(state: State, slot: Slot): boolean {
  const leader = colocationLeader(state, slot);
  return leader !== slot && hostOfSlot(state, leader) === state.self;
}

/**
 * Returns the host on which tasks of this slot's group run. Null: none of them runs, or the slot has no
 * group.
 */
export function taskGroupHost(state: State, slot: Slot): HostId | null {
  for (const one of state.groups.get(slot) ?? []) {
    const host = hostOfSlot(state, one);
    if (host !== null) return host;
  }
  return null;
}
