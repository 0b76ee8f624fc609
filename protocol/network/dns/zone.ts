/**
 * The mesh's zone as a tree of names. A delta replaces whole services and touches only the names that differ.
 * Record sets are built at the first question (`lookup.ts`).
 */

import type { IpBlock } from '../../base/addresses/range.ts';
import { parseSubnet, type Subnet } from '../../base/addresses/subnet.ts';
import type { HostId } from '../../base/identity.ts';
import { listChanges } from '../../base/list-edits.ts';
import type { Generation } from '../../rows/records/generation.ts';
import { clearDnsClients, createDnsClientCache, type DnsClientCache } from './client.ts';
import { encodeName, isDnsName, lowerCase, parentDnsName } from './name.ts';
import {
  agentDnsName,
  createDnsNameNode,
  type DnsNameNode,
  METRICS_SRV_NAME,
  memberDnsNames,
  type NameSubject,
  serviceDnsNames,
  type ZoneMembers,
  type ZoneServiceEntry,
} from './owners.ts';
import { countTaskNames, taskNamesOf } from './task-names.ts';
import { slotOfZoneTask, type ZoneDelta, type ZoneHost, type ZoneService } from './zone-view.ts';

/**
 * A name exists while it has an owner or a name below it. In the second case it is an empty non-terminal (RFC
 * 8020).
 */
interface ZoneNode {
  owners: DnsNameNode[];
  /**
   * number of nodes directly below; the zone's own branches count one more, so that they are never deleted
   */
  below: number;
}

/** A container of a service, as a client or as the owner of a reverse name. */
export interface TaskAtAddress {
  entry: ZoneServiceEntry;
  address: string;
  slot: string;
  /** it runs on this host */
  isHere: boolean;
  /** false: no answer names it to others, since it has not started yet or will end soon */
  isNamed: boolean;
  /** known only for tasks that are named */
  generation?: Generation | undefined;
}

export interface MeshZone {
  /** lower case, without the final dot */
  readonly domain: string;
  readonly domainWire: Uint8Array;
  /** the host that answers */
  readonly self: HostId;
  /** true: names outside the zone are forwarded for clients of the mesh; the server sets it */
  recursive: boolean;
  /** false until the first delta: an empty view must not deny names (rule N7) */
  loaded: boolean;
  serial: number;
  /** rises when every record set built so far may be wrong */
  epoch: number;
  localSubnets: Subnet[];
  /** blocks of the overlay network; empty: this host is not on it */
  flat: ReadonlySet<IpBlock>;
  /** names of removed services */
  reserved: ReadonlySet<string>;
  nodes: Map<string, ZoneNode>;
  services: Map<string, ZoneServiceEntry>;
  hosts: Map<HostId, ZoneHost>;
  hostAddresses: Set<string>;
  hostOwners: [name: string, owner: DnsNameNode][];
  /** tasks of this host and of the overlay network by their container's address */
  localTasks: Map<string, TaskAtAddress[]>;
  /** services by the names that Docker would give their tasks, with the number of uses */
  taskNames: Map<string, Map<ZoneServiceEntry, number>>;
  /** clients since the last change, with their replies */
  readonly clients: DnsClientCache;
}

/**
 * Makes an empty zone for the mesh's domain, such as `shoal.internal`. `localSubnets` are this host's
 * addresses as CIDR or plain IPv4: loopback and the container bridges.
 */
export function createMeshZone(domain: string, self: HostId, localSubnets: readonly string[] = []): MeshZone {
  const text = lowerCase(domain.replace(/\.$/, ''));
  const wire = encodeName(text);
  if (text === '' || wire === undefined)
    throw new Error(
      `"${domain}" is not a domain name: write labels of 1 to 63 characters with dots between them, such as shoal.internal`,
    );
  const zone: MeshZone = {
    domain: text,
    domainWire: wire,
    self,
    recursive: false,
    loaded: false,
    serial: 0,
    epoch: 0,
    localSubnets: [],
    flat: new Set(),
    reserved: new Set(),
    nodes: new Map(),
    services: new Map(),
    hosts: new Map(),
    hostAddresses: new Set(),
    hostOwners: [],
    localTasks: new Map(),
    taskNames: new Map(),
    clients: createDnsClientCache(),
  };
  setLocalSubnets(zone, localSubnets);
  zone.nodes.set('', { owners: [createDnsNameNode({ kind: 'apex' })], below: 1 });
  for (const branch of ['tasks', 'hosts']) zone.nodes.set(branch, { owners: [], below: 1 });
  link(zone, 'ns', createDnsNameNode({ kind: 'nameserver' }));
  link(zone, 'dns-version', createDnsNameNode({ kind: 'version' }));
  return zone;
}

/**
 * Sets the local subnets. IPv6 subnets are ignored, since hosts and containers are known by IPv4 addresses.
 */
export function setLocalSubnets(zone: MeshZone, subnets: readonly string[]): void {
  zone.localSubnets = subnets.map(parseSubnet).filter((subnet) => subnet !== undefined);
  clearDnsClients(zone.clients);
}

export function applyDelta(zone: MeshZone, delta: ZoneDelta): void {
  if (delta.hosts !== undefined) setHosts(zone, delta.hosts);
  if (delta.flat !== undefined) {
    zone.flat = new Set(delta.flat);
    zone.epoch++;
  }
  if (delta.reserved !== undefined) zone.reserved = new Set(delta.reserved);
  for (const [id, service] of delta.services) setService(zone, id, service);
  zone.serial = delta.serial % 2 ** 32;
  zone.nodes.get('')!.owners = [createDnsNameNode({ kind: 'apex' })];
  zone.loaded = true;
  clearDnsClients(zone.clients);
}

/** Returns the whole zone as one delta, for a new copy. */
export function zoneAsDelta(zone: MeshZone): ZoneDelta {
  const services = [...zone.services].map(([id, entry]): [string, ZoneService] => [id, entry.service]);
  return {
    serial: zone.serial,
    services,
    hosts: [...zone.hosts.values()],
    flat: [...zone.flat],
    reserved: [...zone.reserved],
  };
}

/**
 * True if the host is known as not alive: its endpoints are never answered (rule V4). A host that is not
 * listed yet counts as alive.
 */
export const isZoneHostDown = (zone: MeshZone, id: HostId): boolean => zone.hosts.get(id)?.alive === false;

function setService(zone: MeshZone, id: string, service: ZoneService | null): void {
  const known = zone.services.get(id);
  if (known && service && sameNames(known.service, service)) return changeMembers(zone, known, service);
  if (known) {
    removeMembers(zone, known, known.service);
    countTaskNames(zone, known, hostnamesOf(known.service), -1);
    for (const [name, owner] of known.owners) unlink(zone, name, owner);
  }
  if (service === null) return void zone.services.delete(id);
  const entry: ZoneServiceEntry = { id, service, owners: new Map() };
  zone.services.set(id, entry);
  for (const [name, subject] of serviceDnsNames(entry)) addOwner(zone, entry, name, subject);
  countTaskNames(zone, entry, hostnamesOf(service), 1);
  addMembers(zone, entry, service);
}

const hostnamesOf = ({ hostname }: ZoneService): string[] => (hostname === undefined ? [] : [hostname]);

const sameNames = (one: ZoneService, other: ZoneService): boolean =>
  one.name === other.name &&
  one.fullName === other.fullName &&
  one.stack === other.stack &&
  one.hostname === other.hostname &&
  one.isRemoved === other.isRemoved &&
  one.aliases?.join() === other.aliases?.join() &&
  one.passing?.names.join() === other.passing?.names.join();

/** Touches only the names of the members that differ, since a service may have thousands. */
function changeMembers(zone: MeshZone, entry: ZoneServiceEntry, service: ZoneService): void {
  const before = entry.service;
  const tasks = listChanges(before.tasks, service.tasks, slotOfZoneTask);
  const starting = listChanges(before.starting ?? [], service.starting ?? [], slotOfZoneTask);
  const clients = listChanges(before.clients ?? [], service.clients ?? [], String);
  entry.service = service;
  addMembers(zone, entry, { tasks: tasks.added, starting: starting.added, clients: clients.added });
  removeMembers(zone, entry, { tasks: tasks.gone, starting: starting.gone, clients: clients.gone });
  for (const { sets } of entry.owners.values()) if (sets.size > 0) sets.clear();
}

function addMembers(zone: MeshZone, entry: ZoneServiceEntry, members: ZoneMembers): void {
  for (const [name, subject] of memberDnsNames(entry, members)) addOwner(zone, entry, name, subject);
  countTaskNames(zone, entry, taskNamesOf(members), 1);
  for (const task of knownTasks(zone, entry, members))
    zone.localTasks.set(task.address, [...(zone.localTasks.get(task.address) ?? []), task]);
}

function removeMembers(zone: MeshZone, entry: ZoneServiceEntry, members: ZoneMembers): void {
  for (const [name] of memberDnsNames(entry, members)) removeOwner(zone, entry, name);
  countTaskNames(zone, entry, taskNamesOf(members), -1);
  for (const { address, slot, isHere, isNamed } of knownTasks(zone, entry, members)) {
    const held = zone.localTasks.get(address) ?? [];
    const at = held.findIndex(
      (one) => one.entry === entry && one.slot === slot && one.isHere === isHere && one.isNamed === isNamed,
    );
    if (held.length > 1) zone.localTasks.set(address, held.toSpliced(at, 1));
    else zone.localTasks.delete(address);
  }
}

function knownTasks({ self }: MeshZone, entry: ZoneServiceEntry, members: ZoneMembers): TaskAtAddress[] {
  const { tasks, starting = [], clients = [] } = members;
  const named = [...tasks, ...starting].flatMap(
    ({ containerAddress: address, slot, host, flat, generation }) =>
      address !== undefined && (host === self || flat)
        ? { entry, address, slot, isHere: host === self, isNamed: true, generation }
        : [],
  );
  return [
    ...clients.map(([address, slot]) => ({ entry, address, slot, isHere: true, isNamed: false })),
    ...named,
  ];
}

function addOwner(zone: MeshZone, entry: ZoneServiceEntry, name: string, subject: NameSubject): void {
  const known = entry.owners.get(name);
  if (known !== undefined) {
    known.uses += 1;
    return;
  }
  const owner = createDnsNameNode(subject);
  if (link(zone, name, owner)) entry.owners.set(name, owner);
}

function removeOwner(zone: MeshZone, entry: ZoneServiceEntry, name: string): void {
  const owner = entry.owners.get(name);
  if (owner === undefined) return;
  owner.uses -= 1;
  if (owner.uses > 0) return;
  entry.owners.delete(name);
  unlink(zone, name, owner);
}

function setHosts(zone: MeshZone, hosts: readonly ZoneHost[]): void {
  for (const [name, owner] of zone.hostOwners) unlink(zone, name, owner);
  zone.hosts = new Map(hosts.map((host) => [host.id, host]));
  zone.hostAddresses = new Set(hosts.map((host) => host.address));
  zone.epoch++;
  const byName = Map.groupBy(hosts, (host) => `${lowerCase(host.name)}.hosts`);
  const subjects = [...byName].flatMap(([name, named]): [string, NameSubject][] => {
    const hasAgent = named.some(({ agentAddress }) => agentAddress !== undefined);
    const agent: [string, NameSubject] = [agentDnsName(name), { kind: 'agent', hosts: named }];
    return [[name, { kind: 'host', hosts: named }], ...(hasAgent ? [agent] : [])];
  });
  if (subjects.length > byName.size) subjects.push([METRICS_SRV_NAME, { kind: 'metrics' }]);
  zone.hostOwners = subjects
    .map(([name, subject]): [string, DnsNameNode] => [name, createDnsNameNode(subject)])
    .filter(([name, owner]) => link(zone, name, owner));
}

/**
 * Adds an owner to a name. False: the text cannot be a name in this domain, and the service is reached by its
 * other names.
 */
function link(zone: MeshZone, name: string, owner: DnsNameNode): boolean {
  if (!isDnsName(`${name}.${zone.domain}`)) return false;
  const node = zone.nodes.get(name);
  if (node !== undefined) {
    node.owners.push(owner);
    return true;
  }
  zone.nodes.set(name, { owners: [owner], below: 0 });
  for (let child = name; child !== ''; child = parentDnsName(child)) {
    const parent = zone.nodes.get(parentDnsName(child));
    if (parent !== undefined) {
      parent.below++;
      break;
    }
    zone.nodes.set(parentDnsName(child), { owners: [], below: 1 });
  }
  return true;
}

function unlink(zone: MeshZone, name: string, owner: DnsNameNode): void {
  const node = zone.nodes.get(name);
  if (node === undefined) return;
  node.owners = node.owners.filter((other) => other !== owner);
  for (let at = name, bare = node; bare.owners.length === 0 && bare.below === 0;) {
    zone.nodes.delete(at);
    at = parentDnsName(at);
    bare = zone.nodes.get(at)!;
    bare.below--;
  }
}
