/**
 * Finds the address at which a client reaches a task (rule N2): its container's if the client can reach that,
 * else its host's address and port.
 */
import { DNS_CLIENT_LOCATION, type DnsClientLocation } from './client.ts';
import { DNS_DISTANCE, type DnsDistance } from './record.ts';
import { currentVips, isReachableOnOverlay, type VipTarget } from './vips.ts';
import { isZoneHostDown, type MeshZone } from './zone.ts';
import type { ZonePort, ZoneService, ZoneTask } from './zone-view.ts';

export interface TaskEndpoint {
  address: string;
  distance: DnsDistance;
  /** the port to use at that address; 0: it is not published there */
  portOf: (port: Pick<ZonePort, 'target' | 'published'>) => number;
}

/**
 * Docker separates its networks: containers on the overlay network do not reach those on other networks of
 * their host.
 */
function endpointOf(
  zone: MeshZone,
  service: ZoneService,
  task: ZoneTask,
  from: DnsClientLocation,
): TaskEndpoint {
  const isFar = from === DNS_CLIENT_LOCATION.outside || from === DNS_CLIENT_LOCATION.apart;
  const distance = isFar ? DNS_DISTANCE.elsewhere : distanceTo(zone, service, task);
  const isDirect = task.flat ? isOpen(zone, task, from) : isNextDoor(zone, task, from);
  if (isDirect && task.containerAddress !== undefined)
    return { address: task.containerAddress, distance, portOf: (port) => port.target };
  const address = isKeptInside(task, from) ? (zone.hosts.get(zone.self)?.address ?? '') : task.hostAddress;
  return { address, distance: distance + DNS_DISTANCE.indirect, portOf: (port) => port.published };
}

const isKeptInside = (task: ZoneTask, from: DnsClientLocation): boolean =>
  task.overlayOnly !== undefined && (from !== DNS_CLIENT_LOCATION.outside || task.hostAddress === '');

/** Hosts with the same value of this label are near each other, as in one room or site. */
const ZONE_LABEL = 'zone';

/** Nearness counts only where the user has asked for it, or where a task belongs to its host (rule N27). */
export function distanceTo(
  zone: MeshZone,
  { isHostBound }: ZoneService,
  { host, isFar }: ZoneTask,
): DnsDistance {
  if (isHostBound && host === zone.self) return DNS_DISTANCE.host;
  if (isFar) return DNS_DISTANCE.elsewhere;
  const [own, theirs] = [zone.self, host].map((id) => zone.hosts.get(id)?.labels?.[ZONE_LABEL]);
  return own !== undefined && own === theirs ? DNS_DISTANCE.zone : DNS_DISTANCE.site;
}

const isOpen = (zone: MeshZone, task: ZoneTask, from: DnsClientLocation): boolean =>
  (from === DNS_CLIENT_LOCATION.flat || (from === DNS_CLIENT_LOCATION.host && zone.flat.size > 0)) &&
  !task.lost;

const isNextDoor = (zone: MeshZone, task: ZoneTask, from: DnsClientLocation): boolean =>
  (from === DNS_CLIENT_LOCATION.bridge || from === DNS_CLIENT_LOCATION.host) && task.host === zone.self;

/** True if the client cannot reach the task: not its container, and no published port. */
function isBlocked(zone: MeshZone, task: ZoneTask, from: DnsClientLocation): boolean {
  if (task.flat && isOpen(zone, task, from)) return false;
  if (isKeptInside(task, from)) return task.overlayOnly === 'direct';
  return task.flat === true && task.ports.every(({ published }) => published === 0);
}

/**
 * Collects what `pick` returns for every task that may be in an answer. Suspect tasks are left out while
 * others remain (rule V4); a task for which `pick` returns nothing does not count as one.
 */
export function mapServingTasks<T>(
  zone: MeshZone,
  service: ZoneService,
  tasks: readonly ZoneTask[],
  from: DnsClientLocation,
  pick: (endpoint: TaskEndpoint, task: ZoneTask) => T[],
): T[] {
  const usable: T[] = [];
  const suspect: T[] = [];
  for (const task of tasks) {
    if (isZoneHostDown(zone, task.host) || isBlocked(zone, task, from)) continue;
    (task.suspect ? suspect : usable).push(...pick(endpointOf(zone, service, task, from), task));
  }
  return usable.length > 0 ? usable : suspect;
}

/**
 * Lists the virtual IPs that a service's name resolves to for this host's tasks. There are none while a task
 * serves only at a published port, since the kernel translates virtual IPs only to overlay addresses.
 */
export function answeredVips(zone: MeshZone, service: ZoneService): VipTarget[] {
  const serving = mapServingTasks(zone, service, service.tasks, DNS_CLIENT_LOCATION.flat, (_, task) => [
    task,
  ]);
  return zone.flat.size > 0 && serving.every(isReachableOnOverlay) ? currentVips(service) : [];
}
