/** Decides which virtual IPs a service's name resolves to, and which tasks are behind each of them (rule L5). */
import { addressIn } from '../../base/addresses/range.ts';
import { serviceAddressIn } from '../../base/addresses/service-block.ts';
import type { ZoneService, ZoneSlot, ZoneTask } from './zone-view.ts';

/** True if this host's containers reach the task at its own address. */
export const isReached = (task: ZoneTask): boolean => task.flat === true && !task.lost;

/** Returns the tasks that take connections: the healthy ones, else those that may be down, else those that are starting (rule N12). */
export function routableTasks({ tasks, starting = [] }: ZoneService): ZoneTask[] {
  const reached = tasks.filter(isReached);
  const sure = reached.filter(({ suspect }) => !suspect);
  return sure.length > 0 ? sure : reached.length > 0 ? reached : starting.filter(isReached);
}

/** Leaves out the tasks of other sites, as long as one of this site serves (rules N26, E25). */
export function atThisSite(tasks: ZoneTask[]): ZoneTask[] {
  const near = tasks.filter(({ isFar }) => !isFar);
  return near.some(({ suspect, isNotListening }) => !suspect && !isNotListening) ? near : tasks;
}

/** One address of a service, and the tasks behind it. */
export interface Lead {
  address: string;
  /** the replica that the address stands for; null: the whole service */
  slot: string | null;
  tasks: ZoneTask[];
}

/** Returns the task that the address of each wanted replica leads to first, by the replica's name. */
export function slotTasks(service: ZoneService, taking: readonly ZoneTask[]): Map<string, ZoneTask> {
  // Only this task has the data of a sharded replica, so it keeps its connections while its host is suspect.
  const doubted = service.addresses?.isSharded ? service.tasks.filter(isReached) : [];
  return new Map([...doubted, ...taking].map((task) => [task.slot, task]));
}

/** Lists the virtual IPs that the service's name resolves to now. Empty if it resolves to container addresses. */
export function givenLeads(service: ZoneService): Lead[] {
  if (!service.addresses || service.addresses.gives === 'containers') return [];
  const { block, gives, slots, isSharded } = service.addresses;
  const taking = routableTasks(service);
  const near = atThisSite(taking);
  if (gives === 'service') return [{ address: serviceAddressIn(block), slot: null, tasks: near }];
  const own = slotTasks(service, taking);
  const leadAt = ({ slot, number }: ZoneSlot): Lead => {
    const task = own.get(slot);
    return { address: addressIn(block, number), slot, tasks: task ? [task] : isSharded ? [] : near };
  };
  // A replica that is still to start is in the answer, since a client may ask only once.
  const usable = slots.filter(({ slot, isAway }) => {
    const task = own.get(slot);
    return task ? (isSharded ? taking : near).includes(task) : !isAway;
  });
  return (usable.length > 0 ? usable : slots).map(leadAt);
}

/** Tells where any address in the block of the service leads, also one that its name gave earlier. */
export function leadOf(service: ZoneService, address: string): Lead {
  const { block = 0, slots = [], isSharded = false } = service.addresses ?? {};
  const taking = routableTasks(service);
  const near = atThisSite(taking);
  if (address === serviceAddressIn(block)) return { address, slot: null, tasks: near };
  const slot = slots.find(({ number }) => addressIn(block, number) === address)?.slot ?? null;
  const task = slot === null ? undefined : slotTasks(service, taking).get(slot);
  return { address, slot, tasks: task ? [task] : isSharded ? [] : near };
}
