/**
 * Describes a client by all that an answer may depend on. Replies are kept with a `DnsClient`, so no client
 * can get a reply that was made for one in another place.
 */

import { isSingleAddress, parseIpv4, subnetContains, unmapIpv4 } from '../../base/addresses/subnet.ts';
import type { NameSubject, ZoneServiceEntry } from './owners.ts';
import type { MeshZone, TaskAtAddress } from './zone.ts';

/** First byte of `127.x.y.z`. */
const LOOPBACK = 127;
/**
 * Most addresses that are remembered. Strangers may come from any address, so all are forgotten above this
 * number.
 */
const MAX_ADDRESSES = 4_096;

/**
 * The location of a client, which decides how it reaches a task (rule N2). `outside`: not on this host or the
 * overlay network. `bridge`: in a container on Docker's own networks. `flat`: in one on the overlay network.
 * `host`: this host itself, which reaches both. `apart`: like `flat`, but it shares no network with the
 * service.
 */
export const DNS_CLIENT_LOCATION = { outside: 0, bridge: 1, flat: 2, host: 3, apart: 4 } as const;
export type DnsClientLocation = (typeof DNS_CLIENT_LOCATION)[keyof typeof DNS_CLIENT_LOCATION];

/**
 * The relation of a client to a service. `none`: the client is no task on the service's networks.
 * `neighbour`: it is such a task.
 * `translated`: a neighbour whose host translates the service's addresses (rule L6). `member`: a task of the
 * service itself.
 */
export const DNS_CLIENT_RELATION = { none: 0, neighbour: 1, translated: 2, member: 3 } as const;
export type DnsClientRelation = (typeof DNS_CLIENT_RELATION)[keyof typeof DNS_CLIENT_RELATION];

export interface DnsClient {
  readonly from: DnsClientLocation;
  /**
   * true: questions for other names are forwarded; hosts of the mesh forward for each other's containers
   * (rule N3)
   */
  readonly isOfMesh: boolean;
  /** stack of the asking task, if it is a container known here */
  readonly stack: string | undefined;
  readonly networks: readonly string[] | undefined;
  /** the tasks at the client's address; several if containers share a network namespace */
  readonly tasks: readonly TaskAtAddress[];
  /** resolvers that its service names for all names outside the mesh */
  readonly resolvers: readonly string[] | undefined;
  /**
   * replies for all clients like this one: the hash of the question, and where the reply is in `kept`
   * (`replies.ts`)
   */
  readonly replies: Map<number, number>;
}

/** All clients since the last change of the zone. */
export interface DnsClientCache {
  byAddress: Map<string, DnsClient>;
  /** one object for all clients in the same place */
  byStanding: Map<string, DnsClient>;
  /** the cached replies to these clients, and how many bytes of this buffer are in use */
  kept: Uint8Array;
  keptBytes: number;
}

export const createDnsClientCache = (): DnsClientCache => ({
  byAddress: new Map(),
  byStanding: new Map(),
  kept: new Uint8Array(0),
  keptBytes: 0,
});

export function clearDnsClients(clients: DnsClientCache): void {
  clients.byAddress.clear();
  clients.byStanding.clear();
  clients.keptBytes = 0;
}

/** Finds the client at an IP address. Any other text counts as a stranger. */
export function dnsClientAt(zone: MeshZone, address: string): DnsClient {
  const { byAddress, byStanding } = zone.clients;
  const cached = byAddress.get(address);
  if (cached !== undefined) return cached;
  const plain = unmapIpv4(address);
  const from = standpointOf(zone, plain);
  const isOfMesh = from !== DNS_CLIENT_LOCATION.outside || zone.hostAddresses.has(plain);
  const known = zone.localTasks.get(plain) ?? [];
  const { stack, resolvers } = known.at(-1)?.entry.service ?? {};
  const networks = known.some(({ entry }) => entry.service.networks)
    ? known.flatMap(({ entry: { service } }) => [
        ...(service.networks ?? []),
        ...(service.formerNetworks?.[plain] ?? []),
      ])
    : undefined;
  const tasks = from === DNS_CLIENT_LOCATION.flat || from === DNS_CLIENT_LOCATION.bridge ? known : [];
  // A task gets its own address first, so tasks share no replies.
  const standing = tasks.length > 0 ? plain : JSON.stringify([from, isOfMesh, stack, networks, resolvers]);
  const client = byStanding.get(standing) ?? {
    from,
    isOfMesh,
    stack,
    networks,
    tasks,
    resolvers,
    replies: new Map(),
  };
  byStanding.set(standing, client);
  if (byAddress.size >= MAX_ADDRESSES) byAddress.clear();
  byAddress.set(address, client);
  return client;
}

function standpointOf(zone: MeshZone, plain: string): DnsClientLocation {
  if (plain === '::1' || plain === zone.hosts.get(zone.self)?.address) return DNS_CLIENT_LOCATION.host;
  const address = parseIpv4(plain);
  if (address === undefined) return DNS_CLIENT_LOCATION.outside;
  const around = zone.localSubnets.filter((subnet) => subnetContains(subnet, address));
  // A client at any address of this host is this host.
  if (around.some(isSingleAddress) || (around.length > 0 && address >>> 24 === LOOPBACK))
    return DNS_CLIENT_LOCATION.host;
  if (zone.flat.has(address >>> 8)) return DNS_CLIENT_LOCATION.flat;
  return around.length > 0 ? DNS_CLIENT_LOCATION.bridge : DNS_CLIENT_LOCATION.outside;
}

/** Returns the client's place for this service. */
export const clientLocationFor = (client: DnsClient, subject: NameSubject): DnsClientLocation =>
  client.from === DNS_CLIENT_LOCATION.flat && 'entry' in subject && !sharesNetwork(client, subject.entry)
    ? DNS_CLIENT_LOCATION.apart
    : client.from;

export function relationTo(client: DnsClient, subject: NameSubject): DnsClientRelation {
  if (client.tasks.length === 0 || !('entry' in subject)) return DNS_CLIENT_RELATION.none;
  if (client.tasks.some(({ entry }) => entry === subject.entry)) return DNS_CLIENT_RELATION.member;
  if (!sharesNetwork(client, subject.entry)) return DNS_CLIENT_RELATION.none;
  const isTranslated = client.from === DNS_CLIENT_LOCATION.flat && client.tasks.some(({ isHere }) => isHere);
  return isTranslated ? DNS_CLIENT_RELATION.translated : DNS_CLIENT_RELATION.neighbour;
}

/**
 * True if the client and the service share a network. Clients that are not tasks, such as hosts, are on all
 * networks.
 */
export const sharesNetwork = ({ networks }: DnsClient, { service }: ZoneServiceEntry): boolean =>
  !networks || !service.networks || service.networks.some((network) => networks.includes(network));
