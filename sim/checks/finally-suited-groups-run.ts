import { slotIndex } from '../../protocol/base/slot.ts';
import type { State } from '../../protocol/base/state.ts';
import { availabilityOf } from '../../protocol/membership/verdict/view.ts';
import { whyFileUsesUnreadable } from '../../protocol/model/objects/readers.ts';
import { isAutoscaledReplica } from '../../protocol/model/services/autoscale.ts';
import { colocatedSlots } from '../../protocol/model/services/groups.ts';
import type { Host } from '../machine/host.ts';
import { alive, type Mesh, stateOf } from '../mesh/mesh.ts';
import { type Check, createMemory } from './check.ts';
import { surelyLacksRoom } from './room.ts';
import {
  areDependenciesMet,
  hasRoom,
  isBoundElsewhere,
  slotsOn,
  suits,
  type Task,
  waitingTasks,
  wantedTasks,
} from './suitable.ts';
import { isHalfBroken, lacksLease } from './truth.ts';

/**
 * A wanted group whose dependencies are met runs if an active host suits it and has room, and no data binds
 * it elsewhere.
 */
export const suitedGroupsRun: Check = {
  name: 'a group runs if a host suits it',
  when: 'finally',
  source: 'rules P9, C30, C40',
  look(mesh) {
    const [first] = alive(mesh);
    if (!first) return [];
    const state = stateOf(first);
    const wanted = wantedTasks(mesh, state);
    // A broken host can neither start the rest of its group nor hand it over.
    const stuck = mesh.hosts.filter((host) => isHalfBroken(mesh, host)).flatMap(slotsOn);
    return waitingTasks(mesh, state).flatMap(({ service, slot }) => {
      const group = wanted.filter((task) => colocatedSlots(state, slot).includes(task.slot));
      if (group.some((task) => stuck.includes(task.slot) || !areDependenciesMet(mesh, state, task)))
        return [];
      if (group.some((task) => lacksLease(mesh, state, task.slot))) return [];
      const host = alive(mesh).find((one) => canRun(mesh, state, one, group));
      return host
        ? `${service.name}.${slotIndex(slot)} does not run, though ${host.name} suits its group`
        : [];
    });
  },
};

/**
 * True if a lost look has yet to be repeated, or the next one will drop from the host record what no service
 * needs any more.
 */
function awaitsLook({ local, services }: State): boolean {
  const { asked, known } = local.requirements;
  const wanted = [...services.values()].flatMap(({ requirements }) => requirements);
  return asked.size > 0 || [...known].some(([one, isHere]) => !isHere && !wanted.includes(one));
}

/** True while a host has yet to look at its devices, or a group has yet to reach a host that suits it. */
export const isPlacing = (mesh: Mesh): boolean =>
  alive(mesh).some((host) => awaitsLook(stateOf(host))) ||
  suitedGroupsRun.look(mesh, createMemory()).length > 0;

/** A replica that `autoscale` has added waits for a host that can spare its memory (rule U21). */
const waitsForMemory = (host: Host, { service, slot }: Task): boolean =>
  isAutoscaledReplica(service, slot) && surelyLacksRoom(stateOf(host), slot);

const canRun = (mesh: Mesh, state: State, host: Host, group: Task[]): boolean =>
  availabilityOf(state, host.id) === 'active' &&
  hasRoom(host, group) &&
  !group.some((task) => waitsForMemory(host, task)) &&
  group.every((task) => suits(state, host, task) && !isBoundElsewhere(mesh, state, host, task)) &&
  group.every(({ service }) => whyFileUsesUnreadable(state, service, host.id) === null);
