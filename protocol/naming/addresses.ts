/** Derives the addresses of a service from the state, for DNS and for the kernel (rule L3). */
import { MOST_SLOT_ADDRESSES } from '../addresses/service-block.ts';
import type { HostId } from '../identity.ts';
import { hostName } from '../membership/view.ts';
import { leasesOf } from '../network/lease.ts';
import type { Leases } from '../network/state.ts';
import type { Translation } from '../network/translations.ts';
import { desiredSlots } from '../placement/slots.ts';
import { hash32 } from '../random.ts';
import { saysDnsrr, saysVip } from '../services/addresses.ts';
import { isGlobal, type Service } from '../services/read.ts';
import { slotIndex } from '../slot.ts';
import type { State } from '../state.ts';
import { hasVolumes, volumesOf } from '../volumes/of-slot.ts';
import { plainAddress } from './entries.ts';
import { slotTasks, takingTasks } from './leads.ts';
import type { ZoneAddresses, ZoneService } from './zone-view.ts';

/** `hosts`: those with a task that names lead to. A global service wants no task on a host whose agent is down, but keeps the one there. */
export function addressesOf(
  state: State,
  service: Service,
  hosts: readonly HostId[],
): ZoneAddresses | undefined {
  const { block, spec } = service;
  if (block === null || !state.config.network) return undefined;
  const desired = desiredSlots(state, service).map(slotIndex);
  const wanted = isGlobal(spec) ? [...new Set([...desired, ...hosts])].sort() : desired;
  const slots = wanted.slice(0, MOST_SLOT_ADDRESSES).flatMap((index): ZoneAddresses['slots'] => {
    const number = isGlobal(spec) ? hostNumbers(leasesOf(state)).get(index) : Number(index);
    return number ? [[isGlobal(spec) ? hostName(state, index) : index, number]] : [];
  });
  const isLarge = wanted.length > MOST_SLOT_ADDRESSES;
  const isSharded = !isLarge && hasVolumePerReplica(state, service);
  const isWhole = saysVip(spec) || isLarge || (wanted.length === 1 && !isGlobal(spec) && !isSharded);
  return {
    block,
    gives: saysDnsrr(spec) || wanted.length === 0 ? 'containers' : isWhole ? 'service' : 'slots',
    slots,
    isSharded,
  };
}

/** The second replica of a service has a volume of its own exactly if that volume has another name than in the specification. */
const hasVolumePerReplica = (state: State, service: Service): boolean =>
  isGlobal(service.spec)
    ? hasVolumes(service)
    : volumesOf(state, service, `${service.id}.2`).some(({ name, source }) => name !== source);

const numbered = new WeakMap<Leases, Map<HostId, number>>();

/** Numbers the hosts for the addresses of global services. If two hashes are equal, the host with the older lease keeps its number. */
function hostNumbers(leases: Leases): ReadonlyMap<HostId, number> {
  const known = numbered.get(leases);
  if (known) return known;
  const hosts = new Map<number, HostId>();
  for (const host of [...leases.of.keys()].slice(0, MOST_SLOT_ADDRESSES)) {
    let number = 1 + (hash32(host) % MOST_SLOT_ADDRESSES);
    while (hosts.has(number)) number = 1 + (number % MOST_SLOT_ADDRESSES);
    hosts.set(number, host);
  }
  const numbers = new Map([...hosts].map(([number, host]) => [host, number]));
  numbered.set(leases, numbers);
  return numbers;
}

/** Tells the kernel about all addresses of the block, since a program may hold one that the name gave at any earlier time. */
export function translationOf(service: ZoneService): Translation | null {
  if (!service.addresses) return null;
  const { block, slots, isSharded } = service.addresses;
  const taking = takingTasks(service);
  const own = slotTasks(service, taking);
  return {
    block,
    slots: slots.flatMap(([slot, number]): Translation['slots'] => {
      const task = own.get(slot);
      return task ? [[number, plainAddress(task.containerAddress)]] : [];
    }),
    to: taking.map(({ containerAddress }) => plainAddress(containerAddress)),
    isSharded,
  };
}
