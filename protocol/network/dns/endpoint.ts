/**
 * Finds the address at which a client reaches a task (rule N2): its container's if the client can reach that, else its
 * host's address and port.
 */
import { FROM, type Standpoint } from './client.ts';
import { givenLeads, isReached, type Lead } from './leads.ts';
import { DISTANCE, type Distance } from './record.ts';
import { isMasked, type Zone } from './zone.ts';
import type { ZonePort, ZoneService, ZoneTask } from './zone-view.ts';

export interface Endpoint {
  address: string;
  distance: Distance;
  /** the port to use at that address; 0: it is not published there */
  portOf: (port: Pick<ZonePort, 'target' | 'published'>) => number;
}

/** Docker separates its networks: containers on the overlay network do not reach those on other networks of their host. */
function endpointOf(zone: Zone, service: ZoneService, task: ZoneTask, from: Standpoint): Endpoint {
  const isFar = from === FROM.outside || from === FROM.apart;
  const distance = isFar ? DISTANCE.elsewhere : distanceTo(zone, service, task);
  const isDirect = task.flat ? isOpen(zone, task, from) : isNextDoor(zone, task, from);
  if (isDirect && task.containerAddress !== undefined)
    return { address: task.containerAddress, distance, portOf: (port) => port.target };
  const address = isKeptInside(task, from) ? (zone.hosts.get(zone.self)?.address ?? '') : task.hostAddress;
  return { address, distance: distance + DISTANCE.indirect, portOf: (port) => port.published };
}

const isKeptInside = (task: ZoneTask, from: Standpoint): boolean =>
  task.overlayOnly !== undefined && (from !== FROM.outside || task.hostAddress === '');

/** Hosts with the same value of this label are near each other, as in one room or site. */
const ZONE_LABEL = 'zone';

/** Nearness counts only where the user has asked for it, or where a task belongs to its host (rule N27). */
export function distanceTo(zone: Zone, { isHostBound }: ZoneService, { host, isFar }: ZoneTask): Distance {
  if (isHostBound && host === zone.self) return DISTANCE.host;
  if (isFar) return DISTANCE.elsewhere;
  const [own, theirs] = [zone.self, host].map((id) => zone.hosts.get(id)?.labels?.[ZONE_LABEL]);
  return own !== undefined && own === theirs ? DISTANCE.zone : DISTANCE.site;
}

const isOpen = (zone: Zone, task: ZoneTask, from: Standpoint): boolean =>
  (from === FROM.flat || (from === FROM.host && zone.flat.size > 0)) && !task.lost;

const isNextDoor = (zone: Zone, task: ZoneTask, from: Standpoint): boolean =>
  (from === FROM.bridge || from === FROM.host) && task.host === zone.self;

/** True if the client cannot reach the task: not its container, and no published port. */
function isBlocked(zone: Zone, task: ZoneTask, from: Standpoint): boolean {
  if (task.flat && isOpen(zone, task, from)) return false;
  if (isKeptInside(task, from)) return task.overlayOnly === 'direct';
  return task.flat === true && task.ports.every(({ published }) => published === 0);
}

/**
 * Collects what `pick` returns for every task that may be in an answer. Suspect tasks are left out while others
 * remain (rule V4); a task for which `pick` returns nothing does not count as one.
 */
export function pickServing<T>(
  zone: Zone,
  service: ZoneService,
  tasks: readonly ZoneTask[],
  from: Standpoint,
  pick: (endpoint: Endpoint, task: ZoneTask) => T[],
): T[] {
  const usable: T[] = [];
  const suspect: T[] = [];
  for (const task of tasks) {
    if (isMasked(zone, task.host) || isBlocked(zone, task, from)) continue;
    (task.suspect ? suspect : usable).push(...pick(endpointOf(zone, service, task, from), task));
  }
  return usable.length > 0 ? usable : suspect;
}

/** Lists the virtual IPs that a service's name resolves to for this host's tasks. There are none while a task serves only at a published port, since the kernel translates virtual IPs only to overlay addresses. */
export function answeredLeads(zone: Zone, service: ZoneService): Lead[] {
  const serving = pickServing(zone, service, service.tasks, FROM.flat, (_, task) => [task]);
  return zone.flat.size > 0 && serving.every(isReached) ? givenLeads(service) : [];
}
