/** Lets a host give up being the first home of volumes whose tasks it cannot run (rule D4). */

import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { liveHosts } from '../../membership/verdict/view.ts';
import { colocatedSlots } from '../../model/services/groups.ts';
import { isGlobal, type Service } from '../../model/services/read.ts';
import { beginCommandWrites } from '../../model/services/write.ts';
import {
  declineHomes,
  mustVolumeExistHere,
  volumeExists,
  volumeHome,
  writeHome,
} from '../../model/volumes/home.ts';
import { foldersReadBy, slotVolumes } from '../../model/volumes/of-slot.ts';
import { hasHostForGroup, taskGroupRequest } from '../candidates/candidates.ts';
import { staticHostFacts } from '../filters/feasible.ts';
import type { TaskRequest } from '../filters/filter.ts';
import { whyInfeasible } from '../filters/index.ts';
import { meetsRequirements } from './requirements.ts';
import { tasksMovingWith, tasksTiedToVolume, whyCannotRunVolumeTasks } from './volume-users.ts';

/**
 * Gives up the homes of volumes whose task group cannot run here, unless the group has data here. If only a
 * follower cannot run here, another host must be able to take the whole group.
 */
export function declineUnfitHomes(state: State, service: Service, slot: Slot): void {
  const item = taskGroupRequest(state, service, slot);
  if (isGlobal(service.spec) || meetsRequirements(state, item) === null) return;
  const group = [item, ...(item.followers ?? [])];
  const userOf = (one: TaskRequest): Service => state.services.get(one.service) ?? service;
  const own = group.flatMap((one) => slotVolumes(state, userOf(one), one.slot).map(({ name }) => name));
  const volumes = [...own, ...foldersReadBy(state, service)];
  const homed = volumes.find((name) => volumeHome(state, name) === state.self);
  if (homed === undefined || volumes.some((name) => mustVolumeExistHere(state, name))) return;
  const host = staticHostFacts(state, state.self);
  // For followers that are not required, only their constraints and CPU limits count (rule C71).
  const needsOf = (one: TaskRequest): TaskRequest =>
    one === item || item.required?.includes(one) ? one : { ...one, requirements: [] };
  if (whyInfeasible(host, group.map(needsOf)) === null) return;
  // Tasks outside the group would bid by themselves, and each might create the volume.
  const users = volumes.flatMap((name) => tasksTiedToVolume(state, name));
  const colocated = colocatedSlots(state, slot);
  const isShared = users.some((user) => !colocated.includes(user.slot));
  if (isShared && meetsRequirements(state, item)) return nameSuccessor(state, homed);
  const suitsLeader = whyInfeasible(host, [item]) === null;
  if (suitsLeader && !hasHostForGroup(state, item, 'data')) return;
  for (const one of group) declineHomes(state, userOf(one), one.slot);
}

/**
 * Names a host that can run all tasks that are tied to the volume as the home of their volumes. Only the
 * present home knows that none is being created.
 */
function nameSuccessor(state: State, volume: string): void {
  if (state.identity.role !== 'operator') return;
  const users = tasksMovingWith(state, volume);
  const volumes = new Set(users.flatMap(({ names }) => names));
  const homed = [...volumes].filter((name) => volumeHome(state, name) !== null);
  if (homed.some((name) => volumeHome(state, name) !== state.self || volumeExists(state, name))) return;
  const begun = [...state.local.work.values()].map(({ slot }) => slot);
  if (users.some(({ slot, names }) => names.length > 0 && begun.includes(slot))) return;
  const successor = liveHosts(state).find(
    (host) => host !== state.self && whyCannotRunVolumeTasks(state, host, users) === null,
  );
  if (successor === undefined) return;
  beginCommandWrites(state);
  for (const name of homed) writeHome(state, name, successor, false);
}
