/** Chooses the addresses of this host's containers, so that every firewall knows them before they are used. */

import { addressIn, type Block, blockWith } from '../addresses/range.ts';
import type { ClaimEntry } from '../claims/order.ts';
import type { Attachment } from '../engine.ts';
import { claimsOfOrigin } from '../records/table.ts';
import { cloneOf } from '../services/options/clone.ts';
import { isOnMeshNetwork } from '../services/options/network-mode.ts';
import type { Service } from '../services/read.ts';
import { type Slot, slotService } from '../slot.ts';
import type { State } from '../state.ts';
import { ownGuests } from './guests.ts';

/**
 * The first and last address for containers. .1 is the host's own, and Docker gives those from .240 on to containers
 * that are attached by hand.
 */
const FIRST = 2;
const LAST = 239;

/** The hardware addresses of a clone's containers begin with these bytes, by which the firewall knows them (rule Q2). */
export const CLONE_MAC = '02:5c:10:4e:a1';

const cloneMacOf = (address: string | null): string =>
  `${CLONE_MAC}:${Number(address?.split('.')[3] ?? 0)
    .toString(16)
    .padStart(2, '0')}`;

/** Returns the network and address for the container of an own claim. Undefined: it is not on the network of the mesh. */
export function attachmentOf(state: State, { spec }: Service, { body }: ClaimEntry): Attachment | undefined {
  const { up } = state.network;
  if (!up || !isOnMeshNetwork(spec)) return undefined;
  // This address was announced to all hosts when the claim was won, and is not used yet.
  const isPromised = body.container === null && body.address !== null && blockWith(body.address) === up.block;
  const address = isPromised ? body.address : freeAddress(state, up.block);
  const isClone = cloneOf(spec) !== undefined;
  return {
    network: up.name,
    ...(address !== null && { address }),
    ...(isClone && { mac: cloneMacOf(address) }),
  };
}

/** Returns an address for a claim that has just been won. Null: none is free, or there is no overlay network. */
export const promisedAddress = (state: State, { spec }: Service): string | null =>
  state.network.up && isOnMeshNetwork(spec) ? freeAddress(state, state.network.up.block) : null;

/** Takes the addresses in turn, so that the address of a container that is gone does not soon lead to another one. */
export function freeAddress(state: State, block: Block): string | null {
  const used = new Set<string | null | undefined>();
  for (const { address } of state.local.containers.values()) used.add(address);
  for (const { body } of claimsOfOrigin(state.table, state.self)) used.add(body.address);
  for (const { address } of state.local.work.values()) used.add(address);
  for (const { address } of ownGuests(state)) used.add(address);
  const count = LAST - FIRST + 1;
  for (let tried = 0; tried < count; tried++) {
    state.network.lastAddress = FIRST + ((state.network.lastAddress - FIRST + 1) % count);
    const address = addressIn(block, state.network.lastAddress);
    if (!used.has(address)) return address;
  }
  return null;
}

/** Lists this host's containers of a service that the engine is starting, each with its slot. */
export const startingHere = ({ local }: State, service: string): [address: string, slot: Slot][] =>
  [...local.work.values()].flatMap(({ phase, address, slot }): [string, Slot][] =>
    phase === 'starting' && address && slotService(slot) === service ? [[address, slot]] : [],
  );
