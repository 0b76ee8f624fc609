/** Finds the tasks that go to another host with a volume, and asks whether that host could run them. */

import { isBindPath, isPathWithin } from '../../base/formats/folder.ts';
import type { HostId } from '../../base/identity.ts';
import { type Slot, slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { hostName } from '../../membership/verdict/view.ts';
import { colocatedSlots } from '../../model/services/groups.ts';
import { isGlobal, isStopped, type Service } from '../../model/services/read.ts';
import { volumeHome } from '../../model/volumes/home.ts';
import { foldersReadBy, servicesUsingVolume, slotVolumes } from '../../model/volumes/of-slot.ts';
import {
  addTaskToCandidate,
  candidatesOf,
  emptyCandidate,
  singleTaskRequest,
} from '../candidates/candidates.ts';
import { hasMemoryFor } from '../candidates/memory.ts';
import type { Candidate } from '../filters/filter.ts';
import { filterRefusal } from '../filters/index.ts';
import { servingClaim, specifiedSlots } from '../slots/slots.ts';

export interface VolumeTask {
  service: Service;
  slot: Slot;
  names: string[];
}

/**
 * Returns the tasks that use this volume, and all tasks that share volumes or a host with them, directly or
 * not.
 */
export function tasksTiedToVolume(state: State, volume: string): VolumeTask[] {
  const found = new Map<Slot, VolumeTask>();
  const names = new Set([volume]);
  const add = (slot: Slot): void => {
    const service = state.services.get(slotService(slot));
    if (!service) return;
    const own = slotVolumes(state, service, slot).map((each) => each.name);
    found.set(slot, { service, slot, names: [...own, ...foldersReadBy(state, service)] });
    for (const other of own) names.add(other);
  };
  // The loop also visits names that are added meanwhile.
  for (const name of names)
    for (const service of servicesUsingVolume(state, name))
      for (const slot of specifiedSlots(state, service))
        if (slotVolumes(state, service, slot).some((each) => each.name === name))
          for (const one of colocatedSlots(state, slot)) add(one);
  return [...found.values()];
}

/**
 * Like `tasksTiedToVolume`, plus the tasks that read one of the folders and all tasks tied to those, since
 * readers follow the writer (rule D6).
 */
export function tasksMovingWith(state: State, volume: string): VolumeTask[] {
  const found = new Map<Slot, VolumeTask>();
  const names = new Set([volume]);
  for (const name of names)
    for (const user of [...tasksTiedToVolume(state, name), ...readersOf(state, name)]) {
      found.set(user.slot, user);
      for (const other of user.names) names.add(other);
    }
  return [...found.values()];
}

function readersOf(state: State, name: string): VolumeTask[] {
  if (!isBindPath(name)) return [];
  return [...state.services.values()]
    .filter((service) => !isGlobal(service.spec) && foldersReadBy(state, service).includes(name))
    .flatMap((service) => specifiedSlots(state, service))
    .flatMap((slot) => colocatedSlots(state, slot))
    .flatMap((slot) => {
      const service = state.services.get(slotService(slot));
      if (!service) return [];
      const own = slotVolumes(state, service, slot).map((each) => each.name);
      return { service, slot, names: [...own, ...foldersReadBy(state, service)] };
    });
}

/** Lists the hosts that are short of memory or disk for these tasks, unless all hosts are. */
export function shortHostsFor(state: State, users: readonly VolumeTask[]): HostId[] {
  const items = users.map(({ service, slot }) => singleTaskRequest(service, slot));
  const all = candidatesOf(state);
  const short = all.filter(
    (host) =>
      host.diskPressure > 0 ||
      host.strain.includes('memory') ||
      !items.every((item) => hasMemoryFor(host, item)),
  );
  return short.length === all.length ? [] : short.map(({ host }) => host);
}

/**
 * Asks the placement filters whether the host could run all these tasks at once, if it had the volumes
 * (rule D21). `arriving`: the folders that a move brings. `bringsFiles`: a restore brings the configs and
 * secrets too.
 */
export function whyCannotRunVolumeTasks(
  state: State,
  host: HostId,
  users: readonly VolumeTask[],
  arriving: readonly string[] = [],
  bringsFiles = false,
): string | null {
  const isMoved = (slot: Slot): boolean => users.some((user) => user.slot === slot);
  const [found] = candidatesOf(state, ({ row }) => isMoved(row.id)).filter((one) => one.host === host);
  const candidate: Candidate = {
    ...(found ?? emptyCandidate(state, host)),
    // All data moves, and an untouched anonymous volume does not keep a task from following it (rule D19).
    dataElsewhere: () => null,
    leaderElsewhere: () => null,
  };
  if (bringsFiles) candidate.filesMissing = () => null;
  candidate.lacks = candidate.lacks.filter(
    (one) => !arriving.some((folder) => isPathWithin(one, `path:${folder}`)),
  );
  // The tasks of an earlier move may not have claimed their place yet.
  for (const service of state.services.values())
    for (const slot of isGlobal(service.spec) ? [] : service.slots) {
      const isBound = slotVolumes(state, service, slot).some(({ name }) => volumeHome(state, name) === host);
      if (isBound && !candidate.slots.has(slot) && !servingClaim(state, slot)?.body.finished)
        addTaskToCandidate(candidate, singleTaskRequest(service, slot));
    }
  for (const { service, slot } of users.filter((user) => !isGlobal(user.service.spec))) {
    const item = singleTaskRequest(service, slot);
    // A stopped service does not try again, so the pause after its last crash is no obstacle.
    const refusal = filterRefusal(candidate, item, ...(isStopped(service) ? ['pause'] : []));
    if (refusal) return `${service.name} cannot run on ${hostName(state, host)}: ${refusal.reason}`;
    addTaskToCandidate(candidate, item);
  }
  return null;
}
