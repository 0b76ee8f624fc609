/** Finds the tasks that go to another host with a volume, and asks whether that host could run them. */

import { isBelow, isFolder } from '../../base/formats/folder.ts';
import type { HostId } from '../../base/identity.ts';
import { type Slot, slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { hostName } from '../../membership/verdict/view.ts';
import { slotsWith } from '../../model/services/groups.ts';
import { isGlobal, type Service } from '../../model/services/read.ts';
import { homeOf } from '../../model/volumes/home.ts';
import { foldersReadBy, usersOf, volumesOf } from '../../model/volumes/of-slot.ts';
import { bareCandidate, candidatesOf, itemOf, reserve } from '../candidates/candidates.ts';
import type { Candidate } from '../filters/filter.ts';
import { firstRefusal } from '../filters/index.ts';
import { publishedClaim, specifiedSlots } from '../slots/slots.ts';

export interface VolumeUser {
  service: Service;
  slot: Slot;
  names: string[];
}

/** Returns the tasks that use this volume, and all tasks that share volumes or a host with them, directly or not. */
export function usersWith(state: State, volume: string): VolumeUser[] {
  const found = new Map<Slot, VolumeUser>();
  const names = new Set([volume]);
  const add = (slot: Slot): void => {
    const service = state.services.get(slotService(slot));
    if (!service) return;
    const own = volumesOf(state, service, slot).map((each) => each.name);
    found.set(slot, { service, slot, names: [...own, ...foldersReadBy(state, service)] });
    for (const other of own) names.add(other);
  };
  // The loop also visits names that are added meanwhile.
  for (const name of names)
    for (const service of usersOf(state, name))
      for (const slot of specifiedSlots(state, service))
        if (volumesOf(state, service, slot).some((each) => each.name === name))
          for (const one of slotsWith(state, slot)) add(one);
  return [...found.values()];
}

/** Like `tasksTiedToVolume`, plus the tasks that read one of the folders and all tasks tied to those, since readers follow the writer (rule D6). */
export function movingWith(state: State, volume: string): VolumeUser[] {
  const found = new Map<Slot, VolumeUser>();
  const names = new Set([volume]);
  for (const name of names)
    for (const user of [...usersWith(state, name), ...readersOf(state, name)]) {
      found.set(user.slot, user);
      for (const other of user.names) names.add(other);
    }
  return [...found.values()];
}

function readersOf(state: State, name: string): VolumeUser[] {
  if (!isFolder(name)) return [];
  return [...state.services.values()]
    .filter((service) => !isGlobal(service.spec) && foldersReadBy(state, service).includes(name))
    .flatMap((service) => specifiedSlots(state, service))
    .flatMap((slot) => slotsWith(state, slot))
    .flatMap((slot) => {
      const service = state.services.get(slotService(slot));
      if (!service) return [];
      const own = volumesOf(state, service, slot).map((each) => each.name);
      return { service, slot, names: [...own, ...foldersReadBy(state, service)] };
    });
}

/** Asks the placement filters whether the host could run all these tasks at once, if it had the volumes (rule D21). `arriving`: the folders that a move brings. */
export function whyNoRoom(
  state: State,
  host: HostId,
  users: readonly VolumeUser[],
  arriving: readonly string[] = [],
): string | null {
  const isMoved = (slot: Slot): boolean => users.some((user) => user.slot === slot);
  const [found] = candidatesOf(state, ({ row }) => isMoved(row.id)).filter((one) => one.host === host);
  const candidate: Candidate = {
    ...(found ?? bareCandidate(state, host)),
    // All named volumes move, and an anonymous volume does not keep a task from following them (rule D19).
    dataElsewhere: () => null,
    leaderElsewhere: () => null,
  };
  candidate.lacks = candidate.lacks.filter(
    (one) => !arriving.some((folder) => isBelow(one, `path:${folder}`)),
  );
  // The tasks of an earlier move may not have claimed their place yet.
  for (const service of state.services.values())
    for (const slot of isGlobal(service.spec) ? [] : service.slots) {
      const isBound = volumesOf(state, service, slot).some(({ name }) => homeOf(state, name) === host);
      if (isBound && !candidate.slots.has(slot) && !publishedClaim(state, slot)?.body.finished)
        reserve(candidate, itemOf(service, slot));
    }
  for (const { service, slot } of users.filter((user) => !isGlobal(user.service.spec))) {
    const item = itemOf(service, slot);
    const refusal = firstRefusal(candidate, item);
    if (refusal) return `${service.name} cannot run on ${hostName(state, host)}: ${refusal.reason}`;
    reserve(candidate, item);
  }
  return null;
}
