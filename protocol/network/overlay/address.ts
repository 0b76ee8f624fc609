/**
 * Chooses the addresses of this host's containers, so that every firewall knows them before they are used.
 */

import type { ClaimEntry } from '../../auction/claims/order.ts';
import { type IpBlock, ipBlockOf } from '../../base/addresses/range.ts';
import type { NetworkAttachment } from '../../base/engine.ts';
import { type Slot, slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { clonedFrom } from '../../model/services/options/clone.ts';
import { isOnMeshNetwork } from '../../model/services/options/network-mode.ts';
import type { Service } from '../../model/services/read.ts';
import {
  allocateContainerIp,
  lastContainerIp,
  reusableContainerIp,
  taskAddressOwner,
} from './address-owners.ts';

/**
 * The hardware addresses of a clone's containers begin with these bytes, by which the firewall knows them
 * (rule Q2).
 */
export const CLONE_MAC_PREFIX = '02:5c:10:4e:a1';

const cloneMacOf = (address: string | null): string =>
  `${CLONE_MAC_PREFIX}:${Number(address?.split('.')[3] ?? 0)
    .toString(16)
    .padStart(2, '0')}`;

/**
 * Returns the network and address for the container of an own claim. Undefined: it is not on the network of
 * the mesh.
 */
export function overlayAttachmentOf(
  state: State,
  { spec }: Service,
  claim: ClaimEntry,
  wanted?: string | null,
): NetworkAttachment | undefined {
  const { up } = state.network;
  if (!up || !isOnMeshNetwork(spec)) return undefined;
  const address = addressAtStart(state, up.block, claim, wanted);
  const isClone = clonedFrom(spec) !== undefined;
  return {
    network: up.name,
    ...(address !== null && { address }),
    ...(isClone && { mac: cloneMacOf(address) }),
  };
}

function addressAtStart(
  state: State,
  block: IpBlock,
  claim: ClaimEntry,
  wanted?: string | null,
): string | null {
  const { row, body } = claim;
  const former = wanted ? undefined : reusableContainerIp(state, block, claim);
  if (former) return former;
  // This address was announced to all hosts when the claim was won, and is not used yet.
  const isPromised = body.container === null && body.address !== null && ipBlockOf(body.address) === block;
  if (isPromised && (wanted ?? body.address) === body.address) return body.address;
  return allocateContainerIp(state, block, taskAddressOwner(state, row.id), wanted);
}

/**
 * Returns an address for a claim that has just been won. Null: none is free, or there is no overlay network.
 */
export const reserveClaimAddress = (
  state: State,
  { spec }: Service,
  slot: Slot,
  wanted?: string | null,
): string | null =>
  state.network.up && isOnMeshNetwork(spec)
    ? allocateContainerIp(
        state,
        state.network.up.block,
        taskAddressOwner(state, slot),
        wanted ?? lastContainerIp(state, slot),
      )
    : null;

/** Lists this host's containers of a service that the engine is starting, each with its slot. */
export const startingContainerIps = ({ local }: State, service: string): [address: string, slot: Slot][] =>
  [...local.work.values()]
    .filter(({ phase, address, slot }) => phase === 'starting' && address && slotService(slot) === service)
    .map(({ address = '', slot }) => [address, slot]);
