/**
 * Finds the groups of co-located tasks: tasks that must share a host, since one uses the network, processes
 * or volumes of another (rule C40). The `placement/` folder keeps a group together without knowing why.
 */

import { type Slot, slotIndex, slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { containerJoins } from './options/joins.ts';
import { isGlobal, type Service } from './read.ts';

/**
 * Maps each co-located slot to all slots of its group. The first slot is the leader, and the rest follow it
 * to its host.
 */
export type ColocationGroups = ReadonlyMap<Slot, readonly Slot[]>;

export const NO_COLOCATION_GROUPS: ColocationGroups = new Map();

/**
 * The slot of another replicated service that this slot joins: the one with the same number, or an earlier
 * one if there are fewer.
 */
export function slotToColocateWith(slot: Slot, other: Service): Slot | undefined {
  const index = Number(slotIndex(slot));
  return other.slots[(index - 1) % other.slots.length];
}

export function findColocationGroups(services: ReadonlyMap<string, Service>): ColocationGroups {
  const joining = [...services.values()].filter(
    ({ spec }) => !isGlobal(spec) && containerJoins(spec).length > 0,
  );
  if (joining.length === 0) return NO_COLOCATION_GROUPS;
  const byName = new Map([...services.values()].map((service) => [service.name, service]));
  const groups = new Map<Slot, Slot[]>();
  for (const service of joining)
    for (const name of new Set(containerJoins(service.spec).map((join) => join.service)))
      for (const slot of service.slots) {
        const other = byName.get(name);
        const joined = other && slotToColocateWith(slot, other);
        if (joined !== undefined) unite(groups, slot, joined);
      }
  const followers = new Set(joining.flatMap(({ slots }) => slots));
  // A task that joins no other task leads. Otherwise the failures of its followers would move it.
  const rank = (slot: Slot): string => `${followers.has(slot) ? 1 : 0}${slot}`;
  for (const group of new Set(groups.values())) group.sort((a, b) => (rank(a) < rank(b) ? -1 : 1));
  return groups;
}

function unite(groups: Map<Slot, Slot[]>, one: Slot, other: Slot): void {
  const all = [...new Set([...(groups.get(one) ?? [one]), ...(groups.get(other) ?? [other])])];
  for (const slot of all) groups.set(slot, all);
}

/** Returns all slots of this slot's group, or only the slot itself if it has no group. */
export const colocatedSlots = ({ groups }: { groups: ColocationGroups }, slot: Slot): readonly Slot[] =>
  groups.get(slot) ?? [slot];

export const colocatedServices = (state: Pick<State, 'groups' | 'services'>, slot: Slot): Service[] =>
  colocatedSlots(state, slot).flatMap((one) => state.services.get(slotService(one)) ?? []);

/** Returns the leader of this slot's group, which decides the host; the slot itself if it has no group. */
export const colocationLeader = ({ groups }: { groups: ColocationGroups }, slot: Slot): Slot =>
  groups.get(slot)?.[0] ?? slot;
