/** Finds groups of co-located tasks of which only a part has a host (rule C40). */

import {
  candidatesOf,
  eligibleHosts,
  hasHostForGroup,
  reservesCapacity,
  taskGroupRequest,
} from '../../auction/candidates/candidates.ts';
import type { ClaimEntry } from '../../auction/claims/order.ts';
import { filterRefusal } from '../../auction/filters/index.ts';
import { isJobOrNeverRestarts } from '../../auction/jobs/former-runs.ts';
import { whyTaskIsPinned } from '../../auction/placement/misplaced.ts';
import { viewSlot } from '../../auction/slots/slots.ts';
import { hasLeaderMovedAway, isGroupLeaderHere } from '../../auction/slots/together.ts';
import { type Slot, slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { colocatedSlots, colocationLeader } from '../../model/services/groups.ts';
import type { Service } from '../../model/services/read.ts';
import { entriesOf } from '../../rows/records/table.ts';
import { isServiceSteady } from './movable.ts';

/** True if the task has found no host for a while, and no older version runs in its place. */
function isStranded(state: State, slot: Slot): boolean {
  const open = state.openSlots.get(slot);
  if (open?.expected !== null || state.now - open.since < state.config.tunables.slowHostMs) return false;
  const service = state.services.get(slotService(slot));
  return service !== undefined && viewSlot(state, service, slot).older.length === 0;
}

/**
 * True if this leader is to move, because a follower cannot start here and another host can take the whole
 * group. Jobs and one-off commands among the followers cause no move.
 */
export function mustMoveForFollower(state: State, service: Service, claim: ClaimEntry): boolean {
  const { row, body } = claim;
  if (state.groups.get(row.id)?.[0] !== row.id || body.finished) return false;
  if (body.placed === 'leaves')
    return viewSlot(state, service, row.id).holder !== undefined || hasBetterHost(state, service, claim);
  if (!lacksFollower(state, row.id) || !isServiceSteady(state, service)) return false;
  // All hosts find the same first slot, so only one moves at a time (rule C47).
  const holders = service.slots.flatMap((slot) => viewSlot(state, service, slot).holder ?? []);
  return (
    claim === holders.find((one) => lacksFollower(state, one.row.id) && hasBetterHost(state, service, one))
  );
}

const followersOf = (state: State, leader: Slot) =>
  colocatedSlots(state, leader)
    .slice(1)
    .flatMap((slot) => {
      const service = state.services.get(slotService(slot));
      return service ? { service, slot, isJob: isJobOrNeverRestarts(state, service) } : [];
    });

/**
 * True if no host can take one of the leader's followers. One that only pauses after a crash does not count:
 * it will start again where it is.
 */
const lacksFollower = (state: State, leader: Slot): boolean =>
  followersOf(state, leader).some(
    ({ service, slot, isJob }) =>
      !isJob && isStranded(state, slot) && eligibleHosts(state, service, slot, 'pause').length === 0,
  );

function hasBetterHost(state: State, service: Service, { row, body }: ClaimEntry): boolean {
  const item = taskGroupRequest(state, service, row.id);
  if (!item.required || !body.movesWithGroup || whyTaskIsPinned(state, service, row.id) !== null)
    return false;
  const jobs = followersOf(state, row.id).filter(({ isJob }) => isJob);
  const runs = jobs.flatMap(({ slot }) => entriesOf(state.table, 'claim', slot));
  if (runs.some((run) => reservesCapacity(state, run))) return false;
  // The group's own reservations must not count against its present host.
  const hosts = candidatesOf(state, (entry) => colocationLeader(state, entry.row.id) === row.id);
  const fits = hosts.some((one) => one.host === row.origin && filterRefusal(one, item, 'pause') === null);
  return !fits && hasHostForGroup(state, item);
}

/** True if this follower holds its slot for a leader that will not come. */
export function isFollowerStranded(state: State, { row, body }: ClaimEntry): boolean {
  const leader = colocationLeader(state, row.id);
  if (leader === row.id || body.reason?.kind !== 'waits-for' || isGroupLeaderHere(state, row.id))
    return false;
  return hasLeaderMovedAway(state, row.id, state.self) || isStranded(state, leader);
}
