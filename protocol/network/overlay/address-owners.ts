/**
 * Gives out the addresses of this host's block, and remembers across reboots who had each one. A host with old rules may send to an address
 * long after its container has ended, so it goes to another service as late as possible (rule L8).
 */
import { addressIn, type Block, blockWith } from '../../base/addresses/range.ts';
import { hash32 } from '../../base/random.ts';
import { type Slot, slotService, splitClaimId } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { writesVolumes } from '../../model/volumes/of-slot.ts';
import { isReleased } from '../../rows/records/claim.ts';
import type { GuestBody } from '../../rows/records/lease.ts';
import { claimsOfOrigin } from '../../rows/records/table.ts';
import { ownGuests } from './guests.ts';

/** .1 is the host's own address, and Docker gives those from .240 on to containers that are attached by hand. */
const NUMBERS = Array.from({ length: 238 }, (_, at) => 2 + at);
const NOBODY = 0;
/** The engine may still start a container for this long after its claim was released. */
const LATE_START_MS = 60_000;

/** The replicas of a service share their addresses, unless each may have data of its own. */
export function taskOwner(state: State, slot: Slot): number {
  const service = state.services.get(slotService(slot));
  return hash32(service && writesVolumes(service) ? slot : slotService(slot));
}

export const guestOwner = ({ names }: Pick<GuestBody, 'names'>): number => hash32(`guest ${names[0]}`);

/**
 * Takes the wanted address, else a former one of the owner, else one that nobody has had, else the one that has rested longest.
 * Those of stopped containers come last (rule C70). Null: all are in use.
 */
export function takeAddress(
  state: State,
  block: Block,
  owner: number,
  wanted?: string | null,
): string | null {
  const { owners, used } = noteOwners(state, block);
  const resting = Object.keys(owners).filter((address) => !used.has(address));
  const kept = new Set(claimsOfOrigin(state.table, state.self).map(({ body }) => body.kept?.address));
  const free = resting.filter((address) => !kept.has(address));
  const address =
    resting.find((one) => one === wanted) ??
    free.find((one) => owners[one] === owner) ??
    NUMBERS.map((number) => addressIn(block, number)).find((one) => !(one in owners)) ??
    free[0] ??
    resting[0];
  if (address !== undefined) setOwner(state, address, owner);
  return address ?? null;
}

/** Makes the owner take another address next time. Docker keeps that of a container which it has failed to clean up. */
export const giveUpAddress = (state: State, address: string): void => setOwner(state, address, NOBODY);

function setOwner({ meta, out }: State, address: string, owner: number): void {
  const { [address]: former, ...others } = meta.addresses ?? {};
  meta.addresses = { ...others, [address]: owner };
  if (former !== owner) out.mustPersist = true;
}

/** Moves the addresses in use to the end of the order, and learns the owners of those that an older version gave out. */
export function noteOwners(state: State, block: Block) {
  const known = state.meta.addresses ?? {};
  const used = usedAddresses(state, block, known);
  const resting = Object.entries(known).filter(
    ([address]) => !used.has(address) && blockWith(address) === block,
  );
  const owners = Object.fromEntries([...resting, ...used]);
  state.meta.addresses = owners;
  if ([...used].some(([address, owner]) => known[address] !== owner)) state.out.mustPersist = true;
  return { owners, used };
}

function usedAddresses(state: State, block: Block, known: Record<string, number>): Map<string, number> {
  const used = new Map<string, number>();
  const note = (address: string | null | undefined, owner: number): void => {
    if (address && blockWith(address) === block) used.set(address, owner);
  };
  // A claim may name the address of another task, whose network it shares.
  const claim = (address: string | null | undefined, slot: Slot): void =>
    note(address, known[address ?? ''] ?? taskOwner(state, slot));
  for (const { row, body } of claimsOfOrigin(state.table, state.self)) {
    const mayStart = body.container === null && state.wall - body.since < LATE_START_MS;
    if (!isReleased(body) || mayStart) claim(body.address, row.id);
  }
  for (const { address, slot } of state.local.work.values()) claim(address, slot);
  for (const seen of state.local.containers.values())
    note(seen.address, taskOwner(state, splitClaimId(seen.claim).slot));
  for (const guest of ownGuests(state)) note(guest.address, guestOwner(guest));
  return used;
}
