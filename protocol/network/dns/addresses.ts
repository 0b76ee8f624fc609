/** Derives the addresses of a service from the state, for DNS and for the kernel (rule L3). */

import { claimStatus } from '../../auction/claims/status.ts';
import { slotsWhenStarted } from '../../auction/slots/slots.ts';
import { MAX_SLOT_ADDRESSES } from '../../base/addresses/service-block.ts';
import { canonicalIpv4 } from '../../base/addresses/subnet.ts';
import { isBindPath } from '../../base/formats/folder.ts';
import type { HostId } from '../../base/identity.ts';
import { hash32 } from '../../base/random.ts';
import { type Slot, slotIndex, slotOf } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { hostName } from '../../membership/verdict/view.ts';
import { blockLeasesOf } from '../../model/leases.ts';
import { isDnsrrMode, isVipMode } from '../../model/services/addresses.ts';
import { isGlobal, type Service } from '../../model/services/read.ts';
import { slotVolumes, writesVolumes } from '../../model/volumes/of-slot.ts';
import { hasWon } from '../../rows/records/claim.ts';
import { entriesOf } from '../../rows/records/table.ts';
import type { BlockLeases } from '../overlay/state.ts';
import type { VipTranslation } from '../overlay/translations.ts';
import { preferLocalSite, routableTasks, tasksBySlot } from './vips.ts';
import type { ServiceVips, ZoneService, ZoneSlot, ZoneTask } from './zone-view.ts';

/**
 * Returns the virtual IPs of a service. `tasks`: those in DNS answers. A global service wants no task on a
 * host whose agent is down, but keeps the one there.
 */
export function serviceVipsOf(
  state: State,
  service: Service,
  tasks: readonly ZoneTask[],
): ServiceVips | undefined {
  const { block, spec } = service;
  if (block === null || !state.config.network) return undefined;
  // The addresses of a stopped service stay, since it serves until its dependants have ended.
  const desired = slotsWhenStarted(state, service).map(slotIndex);
  // A service that is scaled to 0 answers as with one replica, so that its clients can start.
  const wanted = isGlobal(spec)
    ? [...new Set([...desired, ...tasks.map(({ host }) => host)])].sort()
    : desired.length > 0
      ? desired
      : ['1'];
  const isLarge = wanted.length > MAX_SLOT_ADDRESSES;
  const isSharded = !isLarge && hasVolumePerReplica(state, service);
  // No other address leads to a replica with its own volume, so a surplus one keeps its address while it
  // serves (rule C85).
  const serving = isSharded && !isGlobal(spec) ? tasks.map(({ slot }) => slot) : [];
  const indexes = new Set([...wanted, ...serving.filter((slot) => Number(slot) <= MAX_SLOT_ADDRESSES)]);
  const slots = [...indexes].slice(0, MAX_SLOT_ADDRESSES).flatMap((index): ZoneSlot[] => {
    const number = isGlobal(spec) ? hostNumbers(blockLeasesOf(state)).get(index) : Number(index);
    const slot = isGlobal(spec) ? hostName(state, index) : index;
    const isAway = isSharded && isOnLostHost(state, slotOf(service.id, index));
    return number ? [{ slot, number, ...(isAway && { isAway }) }] : [];
  });
  // A rollback or a Docker client may take the endpoint mode away and leave `autoscale` (rule U24).
  const wantsOne = isVipMode(spec) || service.autoscale !== undefined;
  const isWhole =
    wantsOne || isLarge || slots.length === 0 || (slots.length === 1 && !isGlobal(spec) && !isSharded);
  return { block, gives: isDnsrrMode(spec) ? 'containers' : isWhole ? 'service' : 'slots', slots, isSharded };
}

/**
 * True if no replica can stand in for another: the service has only one with a named volume, or the second
 * replica's volume has another name than in the specification.
 */
export function hasVolumePerReplica(state: State, service: Service): boolean {
  if (!writesVolumes(service)) return false;
  if (isGlobal(service.spec)) return true;
  return slotVolumes(state, service, slotOf(service.id, 2)).some(
    ({ name, source }) => name !== source || (service.slots.length <= 1 && !isBindPath(source)),
  );
}

function isOnLostHost(state: State, slot: Slot): boolean {
  const started = entriesOf(state.table, 'claim', slot).filter(({ body }) => hasWon(body));
  return started.length > 0 && started.every((claim) => !claimStatus(state, claim).counts);
}

const numbered = new WeakMap<BlockLeases, Map<HostId, number>>();

/**
 * Numbers the hosts for the addresses of global services. If two hashes are equal, the host with the older
 * lease keeps its number.
 * The younger one gets that number when the older is removed. With volumes, its former address is refused
 * from then on.
 */
function hostNumbers(leases: BlockLeases): ReadonlyMap<HostId, number> {
  const known = numbered.get(leases);
  if (known) return known;
  const hosts = new Map<number, HostId>();
  for (const host of [...leases.of.keys()].slice(0, MAX_SLOT_ADDRESSES)) {
    let number = 1 + (hash32(host) % MAX_SLOT_ADDRESSES);
    while (hosts.has(number)) number = 1 + (number % MAX_SLOT_ADDRESSES);
    hosts.set(number, host);
  }
  const numbers = new Map([...hosts].map(([number, host]) => [host, number]));
  numbered.set(leases, numbers);
  return numbers;
}

/**
 * Returns the kernel's rules for all addresses of the block, since a program may still use one that DNS gave
 * earlier.
 */
export function vipTranslationOf(service: ZoneService): VipTranslation | null {
  if (!service.addresses) return null;
  const { block, slots, isSharded } = service.addresses;
  const taking = routableTasks(service);
  const own = tasksBySlot(service, taking);
  return {
    block,
    slots: slots.flatMap(({ slot, number }): VipTranslation['slots'] => {
      const task = own.get(slot);
      return task ? [[number, canonicalIpv4(task.containerAddress)]] : [];
    }),
    to: preferLocalSite(taking).map(({ containerAddress }) => canonicalIpv4(containerAddress)),
    isSharded,
  };
}
