/** Adds, changes and removes this host's plain containers on attachable networks (rule A4). */

import type { Failure } from '../../../base/contract/errors.ts';
import { failure } from '../../../base/failures/errors.ts';
import type { State } from '../../../base/state.ts';
import { readIfValid } from '../../../base/wire/shape.ts';
import { blockLeasesOf, blockOfHost } from '../../../model/leases.ts';
import { allocateContainerIp, guestAddressOwner } from '../../../network/overlay/address-owners.ts';
import { type GuestContainerRecord, leaseKind } from '../../../rows/records/lease.ts';
import { rowSizeFault, writeRow } from '../../../rows/records/write.ts';

/** `address` null: the guest is new. `guest` null: the guest is gone. */
export interface GuestContainerChange {
  address: string | null;
  guest: Omit<GuestContainerRecord, 'number'> | null;
}

/** Returns the guest's address. */
export function setGuestContainer(state: State, change: GuestContainerChange): { address: string } | Failure {
  const own = blockLeasesOf(state).of.get(state.self);
  if (!own || blockOfHost(state, state.self) === undefined || state.network.up?.block !== own.block)
    return failure('BUSY', 'this host is not on the overlay network: `shoal doctor` says why');
  const address =
    change.address ??
    (change.guest && allocateContainerIp(state, own.block, guestAddressOwner(change.guest)));
  if (address === null)
    return failure(
      'BUSY',
      'this host has no free address on the overlay network: remove some of its containers',
    );
  const number = Number(address.split('.').at(-1));
  const { host, guests = [], ...rest } = own;
  const others = guests.filter((guest) => guest.number !== number);
  const body = { ...rest, guests: change.guest ? [...others, { ...change.guest, number }] : others };
  if (!readIfValid(leaseKind.parse, body, '') || rowSizeFault(state.config.tunables, 'block', body))
    return failure(
      'BAD_REQUEST',
      'the container has too many networks, aliases or DNS servers, or their names are too long',
    );
  writeRow(state, 'lease', host, 'block', body);
  return { address };
}
