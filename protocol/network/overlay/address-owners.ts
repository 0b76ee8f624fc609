/**
 * Allocates the addresses of this host's block, and remembers across reboots who had each one. A host with
 * old rules may send to an address long after its container has ended, so the address goes to another service
 * as late as possible (rule L8).
 */
import type { ClaimEntry } from '../../auction/claims/order.ts';
import { addressInBlock, type IpBlock, ipBlockOf } from '../../base/addresses/range.ts';
import { hash32 } from '../../base/random.ts';
import { type Slot, slotService, splitClaimId } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { writesVolumes } from '../../model/volumes/of-slot.ts';
import { type ClaimBody, isReleased } from '../../rows/records/claim.ts';
import type { GuestContainerRecord } from '../../rows/records/lease.ts';
import { claimsOfOrigin } from '../../rows/records/table.ts';
import { ownGuests } from './guests.ts';

/**
 * .1 is the host's own address, and Docker gives those from .240 on to containers that are attached by hand.
 */
const NUMBERS = Array.from({ length: 238 }, (_, at) => 2 + at);
const NOBODY = 0;
/** The engine may still start a container for this long after its claim was released. */
const LATE_START_MS = 60_000;

/** The replicas of a service share their addresses, unless each may have data of its own. */
export function taskAddressOwner(state: State, slot: Slot): number {
  const service = state.services.get(slotService(slot));
  return hash32(service && writesVolumes(service) ? slot : slotService(slot));
}

export const guestAddressOwner = ({ names }: Pick<GuestContainerRecord, 'names'>): number =>
  hash32(`guest ${names[0]}`);

/**
 * Takes the wanted address, else a former one of the owner, else one never used, else the one unused for
 * longest. Those of stopped containers, and of tasks between two containers, come last (rules C70, L14).
 * Null: all are in use.
 */
export function allocateContainerIp(
  state: State,
  block: IpBlock,
  owner: number,
  wanted?: string | null,
): string | null {
  const { owners, used } = refreshAddressOwners(state, block);
  const resting = Object.keys(owners).filter((address) => !used.has(address));
  const kept = new Set(claimsOfOrigin(state.table, state.self).map(({ body }) => body.kept?.address));
  const busySlots = new Set([...state.local.work.values()].map(({ slot }) => slot));
  const isAwaited = (address: string): boolean => busySlots.has(state.meta.lastSlots?.[address] ?? '');
  const free = resting.filter((address) => !kept.has(address) && !isAwaited(address));
  const address =
    resting.find((one) => one === wanted) ??
    free.find((one) => owners[one] === owner) ??
    NUMBERS.map((number) => addressInBlock(block, number)).find((one) => !(one in owners)) ??
    free[0] ??
    resting[0];
  if (address !== undefined) setOwner(state, address, owner);
  return address ?? null;
}

/**
 * Returns the address of the slot's latest container, unless it was given up or has gone to another owner.
 */
export function lastContainerIp(state: State, slot: Slot): string | undefined {
  const { lastSlots = {}, addresses = {} } = state.meta;
  return Object.keys(lastSlots).find(
    (one) => lastSlots[one] === slot && addresses[one] === taskAddressOwner(state, slot),
  );
}

/** Returns the last address of this claim's slot, once no other container has it or may get it (rule L14). */
export function reusableContainerIp(state: State, block: IpBlock, { row }: ClaimEntry): string | undefined {
  const address = lastContainerIp(state, row.id);
  if (!address || ipBlockOf(address) !== block) return undefined;
  const { containers, work } = state.local;
  const isOther = (slot: Slot, generation: string): boolean => slot !== row.id || generation !== row.group;
  const starting = [...work.values()].filter(
    (one) => one.phase === 'starting' && isOther(one.slot, one.generation),
  );
  const promised = claimsOfOrigin(state.table, state.self)
    .filter((one) => isOther(one.row.id, one.row.group) && mayStart(state, one.body) && !hasFailed(one.body))
    .map(({ body }) => body);
  const isTaken = [...containers.values(), ...starting, ...promised].some((one) => one.address === address);
  return isTaken ? undefined : address;
}

const hasFailed = ({ reason }: ClaimBody): boolean =>
  reason?.kind === 'put-back' || reason?.kind === 'left-to-others';

/** True if a container may yet start at the claim's address. */
function mayStart(state: State, body: ClaimBody): boolean {
  if (body.container !== null) return false;
  return !isReleased(body) || state.wall - body.since < LATE_START_MS;
}

/**
 * Remembers each slot's latest address. This forces no write to disk, since the claim of a new container is
 * stored anyway.
 */
function noteLastSlots({ meta, local }: State, block: IpBlock): void {
  const bySlot = new Map<Slot, string>();
  for (const { claim, address } of local.containers.values()) {
    if (address && ipBlockOf(address) === block) bySlot.set(splitClaimId(claim).slot, address);
  }
  const ended = Object.entries(meta.lastSlots ?? {}).filter(
    ([address, slot]) => !bySlot.has(slot) && ipBlockOf(address) === block,
  );
  const running = [...bySlot].map(([slot, address]) => [address, slot]);
  meta.lastSlots = Object.fromEntries([...ended, ...running]);
}

/**
 * Makes the owner take another address next time. Docker keeps that of a container which it has failed to
 * clean up.
 */
export const avoidContainerIp = (state: State, address: string): void => setOwner(state, address, NOBODY);

function setOwner({ meta, out }: State, address: string, owner: number): void {
  const { [address]: former, ...others } = meta.addresses ?? {};
  meta.addresses = { ...others, [address]: owner };
  if (former !== owner) out.mustPersist = true;
}

/**
 * Moves the addresses in use to the end of the order, and learns the owners of those that an older version
 * gave out.
 */
export function refreshAddressOwners(state: State, block: IpBlock) {
  noteLastSlots(state, block);
  const known = state.meta.addresses ?? {};
  const used = usedAddresses(state, block, known);
  const resting = Object.entries(known).filter(
    ([address]) => !used.has(address) && ipBlockOf(address) === block,
  );
  const owners = Object.fromEntries([...resting, ...used]);
  state.meta.addresses = owners;
  if ([...used].some(([address, owner]) => known[address] !== owner)) state.out.mustPersist = true;
  return { owners, used };
}

function usedAddresses(state: State, block: IpBlock, known: Record<string, number>): Map<string, number> {
  const used = new Map<string, number>();
  const note = (address: string | null | undefined, owner: number): void => {
    if (address && ipBlockOf(address) === block) used.set(address, owner);
  };
  // A claim may name the address of another task, whose network it shares.
  const claim = (address: string | null | undefined, slot: Slot): void =>
    note(address, known[address ?? ''] ?? taskAddressOwner(state, slot));
  for (const { row, body } of claimsOfOrigin(state.table, state.self)) {
    if (!isReleased(body) || mayStart(state, body)) claim(body.address, row.id);
  }
  for (const { address, slot } of state.local.work.values()) claim(address, slot);
  for (const seen of state.local.containers.values())
    note(seen.address, taskAddressOwner(state, splitClaimId(seen.claim).slot));
  for (const guest of ownGuests(state)) note(guest.address, guestAddressOwner(guest));
  return used;
}
