/** Finds groups of co-located tasks of which only a part has a host (rule C40). */

import { ableHosts } from '../../auction/candidates/candidates.ts';
import type { ClaimEntry } from '../../auction/claims/order.ts';
import { whyTiedAlone } from '../../auction/placement/misplaced.ts';
import { viewSlot } from '../../auction/slots/slots.ts';
import { isLeftBehind, isWithLeader } from '../../auction/slots/together.ts';
import { type Slot, slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { leaderOf } from '../../model/services/groups.ts';
import type { Service } from '../../model/services/read.ts';
import { anonymousFor } from '../../model/volumes/anonymous.ts';

/** True if the task has found no host for a while, and no older version runs in its place. */
function isStranded(state: State, slot: Slot): boolean {
  const open = state.openSlots.get(slot);
  if (open?.expected !== null || state.now - open.since < state.config.tunables.slowHostMs) return false;
  const service = state.services.get(slotService(slot));
  return service !== undefined && viewSlot(state, service, slot).older.length === 0;
}

/** True if this leader is to move, because a follower cannot start here and another host can take the whole group. */
export function leavesForFollower(state: State, service: Service, { row, body }: ClaimEntry): boolean {
  const group = state.groups.get(row.id);
  if (group?.[0] !== row.id || !body.movesWithGroup || body.finished) return false;
  const isLeaving = body.placed === 'leaves';
  if (!isLeaving && !group.slice(1).some((slot) => isStranded(state, slot))) return false;
  if (isLeaving && viewSlot(state, service, row.id).holder) return true;
  if (whyTiedAlone(state, service, row.id) !== null) return false;
  if (group.some((slot) => anonymousFor(state, slot).length > 0)) return false;
  const able = ableHosts(state, service, row.id, 'pause');
  return able.length > 0 && able.every(({ host }) => host !== state.self);
}

/** True if this follower holds its slot for a leader that will not come. */
export function awaitsLeaderInVain(state: State, { row, body }: ClaimEntry): boolean {
  const leader = leaderOf(state, row.id);
  if (leader === row.id || body.reason?.kind !== 'waits-for' || isWithLeader(state, row.id)) return false;
  return isLeftBehind(state, row.id, state.self) || isStranded(state, leader);
}
