/** Lets a host give up being the first home of volumes whose tasks it cannot run (rule D4). */

import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import type { Service } from '../../model/services/read.ts';
import { declineHomes, homeOf, isCreated } from '../../model/volumes/home.ts';
import { volumesOf } from '../../model/volumes/of-slot.ts';
import { groupRequest, hasHostForGroup } from '../candidates/candidates.ts';
import { canRun } from '../candidates/feasible.ts';
import type { Item } from '../candidates/filters/filter.ts';
import { meetsRequirements } from './requirements.ts';

/** For a follower's sake, the host gives the volumes up only if another host can take the whole group. */
export function declineUnsuitedHomes(state: State, service: Service, slot: Slot): void {
  const item = groupRequest(state, service, slot);
  const lacksRequirement = meetsRequirements(state, item) === false;
  const group = [item, ...(item.followers ?? [])];
  const userOf = (one: Item): Service => state.services.get(one.service) ?? service;
  const volumes = group.flatMap((one) => volumesOf(state, userOf(one), one.slot));
  if (!volumes.some(({ name }) => homeOf(state, name) === state.self)) return;
  if (!lacksRequirement && canRun(state, state.self, group.map(userOf))) return;
  const suitsLeader = meetsRequirements(state, service) && canRun(state, state.self, [service]);
  if (suitsLeader) {
    const hasData = volumes.some(({ name }) => isCreated(state, name));
    if (hasData || !hasHostForGroup(state, item, 'data')) return;
  }
  for (const one of group) declineHomes(state, userOf(one), one.slot);
}
