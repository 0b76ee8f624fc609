/**
 * Guests are plain containers on attachable networks. Each has an address in its host's block, and stands in
 * that host's lease. For names and firewalls it counts as a service with one task (rule A4).
 */

import { addressInBlock } from '../../base/addresses/range.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { blockLeasesOf, blockOfHost } from '../../model/leases.ts';
import type { GuestContainerRecord } from '../../rows/records/lease.ts';
import type { OverlayEndpoints } from './member-sets.ts';
import type { BlockLeases } from './state.ts';

export interface GuestContainer extends GuestContainerRecord {
  host: HostId;
  address: string;
}

const known = new WeakMap<BlockLeases, ReadonlyMap<string, GuestContainer>>();

/** These ids sort after those of services, so a service keeps a name that both have. */
const idAt = (address: string): string => `guest-${address}`;

/** Returns the guests of all hosts by their ids. */
export function guestsOf(state: State): ReadonlyMap<string, GuestContainer> {
  const leases = blockLeasesOf(state);
  const held = known.get(leases);
  if (held) return held;
  const all = [...leases.of.values()].flatMap(({ host, block, guests = [] }) =>
    blockOfHost(state, host) === block
      ? guests.map((one) => ({ ...one, host, address: addressInBlock(block, one.number) }))
      : [],
  );
  const guests = new Map(all.map((guest) => [idAt(guest.address), guest]));
  known.set(leases, guests);
  return guests;
}

export const guestAt = (state: State, address: string | undefined): GuestContainer | undefined =>
  guestsOf(state).get(idAt(address ?? ''));

export const ownGuests = (state: State): GuestContainer[] =>
  [...guestsOf(state).values()].filter(({ host }) => host === state.self);

/** Undefined: no guest has this id. */
export function guestOverlayEndpoints(state: State, id: string): OverlayEndpoints | undefined {
  const guest = guestsOf(state).get(id);
  if (!guest) return undefined;
  const { networks, address, isEnclosed } = guest;
  return {
    networks,
    addresses: [address],
    targets: [],
    graceMs: 0,
    ...(isEnclosed && { enclosed: [address] }),
  };
}
