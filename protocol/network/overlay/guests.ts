/**
 * Guests are plain containers on attachable networks. Each has an address in its host's block, and stands in that host's lease. For
 * names and firewalls it counts as a service with one task (rule A4).
 */

import { addressIn } from '../../base/addresses/range.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { blockOf, leasesOf } from '../../model/leases.ts';
import type { GuestBody } from '../../rows/records/lease.ts';
import type { Placed } from './circles.ts';
import type { Leases } from './state.ts';

export interface Guest extends GuestBody {
  host: HostId;
  address: string;
}

const known = new WeakMap<Leases, ReadonlyMap<string, Guest>>();

/** These ids sort after those of services, so a service keeps a name that both have. */
const idAt = (address: string): string => `guest-${address}`;

/** Returns the guests of all hosts by their ids. */
export function guestsOf(state: State): ReadonlyMap<string, Guest> {
  const leases = leasesOf(state);
  const held = known.get(leases);
  if (held) return held;
  const all = [...leases.of.values()].flatMap(({ host, block, guests = [] }) =>
    blockOf(state, host) === block
      ? guests.map((one) => ({ ...one, host, address: addressIn(block, one.number) }))
      : [],
  );
  const guests = new Map(all.map((guest) => [idAt(guest.address), guest]));
  known.set(leases, guests);
  return guests;
}

export const guestAt = (state: State, address: string | undefined): Guest | undefined =>
  guestsOf(state).get(idAt(address ?? ''));

export const ownGuests = (state: State): Guest[] =>
  [...guestsOf(state).values()].filter(({ host }) => host === state.self);

/** Undefined: no guest has this id. */
export function placeGuest(state: State, id: string): Placed | undefined {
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
