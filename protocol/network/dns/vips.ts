/**
 * Decides which virtual IPs a service's name resolves to, and which tasks are behind each of them (rule L5).
 */
import { addressInBlock } from '../../base/addresses/range.ts';
import { serviceAddressIn } from '../../base/addresses/service-block.ts';
import type { ZoneService, ZoneSlot, ZoneTask } from './zone-view.ts';

/** True if this host's containers reach the task at its own address. */
export const isReachableOnOverlay = (task: ZoneTask): boolean => task.flat === true && !task.lost;

/**
 * Returns the tasks that take connections: the healthy ones, else those that may be down, else those that are
 * starting (rule N12).
 */
export function routableTasks({ tasks, starting = [] }: ZoneService): ZoneTask[] {
  const reached = tasks.filter(isReachableOnOverlay);
  const sure = reached.filter(({ suspect }) => !suspect);
  return sure.length > 0 ? sure : reached.length > 0 ? reached : starting.filter(isReachableOnOverlay);
}

/** Leaves out the tasks of other sites, as long as one of this site serves (rules N26, E25). */
export function preferLocalSite(tasks: ZoneTask[]): ZoneTask[] {
  const near = tasks.filter(({ isFar }) => !isFar);
  return near.some(({ suspect, isNotListening }) => !suspect && !isNotListening) ? near : tasks;
}

/** One address of a service, and the tasks behind it. */
export interface VipTarget {
  address: string;
  /** the replica that the address stands for; null: the whole service */
  slot: string | null;
  tasks: ZoneTask[];
}

/** Returns the task that the address of each wanted replica leads to first, by the replica's name. */
export function tasksBySlot(service: ZoneService, taking: readonly ZoneTask[]): Map<string, ZoneTask> {
  // Only this task has the data of a sharded replica, so it keeps its connections while its host is suspect.
  const doubted = service.addresses?.isSharded ? service.tasks.filter(isReachableOnOverlay) : [];
  return new Map([...doubted, ...taking].map((task) => [task.slot, task]));
}

/**
 * Lists the virtual IPs that the service's name resolves to now. Empty if it resolves to container addresses.
 */
export function currentVips(service: ZoneService): VipTarget[] {
  if (!service.addresses || service.addresses.gives === 'containers') return [];
  const { block, gives, slots, isSharded } = service.addresses;
  const taking = routableTasks(service);
  const near = preferLocalSite(taking);
  if (gives === 'service') return [{ address: serviceAddressIn(block), slot: null, tasks: near }];
  const own = tasksBySlot(service, taking);
  const leadAt = ({ slot, number }: ZoneSlot): VipTarget => {
    const task = own.get(slot);
    return { address: addressInBlock(block, number), slot, tasks: task ? [task] : isSharded ? [] : near };
  };
  // A replica that is still to start is in the answer, since a client may ask only once.
  const usable = slots.filter(({ slot, isAway }) => {
    const task = own.get(slot);
    return task ? (isSharded ? taking : near).includes(task) : !isAway;
  });
  return (usable.length > 0 ? usable : slots).map(leadAt);
}

/** Tells where any address in the block of the service leads, also one that its name gave earlier. */
export function vipTargetOf(service: ZoneService, address: string): VipTarget {
  const { block = 0, slots = [], isSharded = false } = service.addresses ?? {};
  const taking = routableTasks(service);
  const near = preferLocalSite(taking);
  if (address === serviceAddressIn(block)) return { address, slot: null, tasks: near };
  const slot = slots.find(({ number }) => addressInBlock(block, number) === address)?.slot ?? null;
  const task = slot === null ? undefined : tasksBySlot(service, taking).get(slot);
  return { address, slot, tasks: task ? [task] : isSharded ? [] : near };
}
