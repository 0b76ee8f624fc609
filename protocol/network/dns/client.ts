/**
 * Describes a client by all that an answer may depend on. Replies are kept with a `Client`, so no client can get a
 * reply that was made for one in another place.
 */

import { contains, isOneAddress, parseIpv4, plainAddress } from '../../base/addresses/subnet.ts';
import type { ServiceEntry, Subject } from './owners.ts';
import type { KnownTask, Zone } from './zone.ts';

/** First byte of `127.x.y.z`. */
const LOOPBACK = 127;
/** Most addresses that are remembered. Strangers may come from any address, so all are forgotten above this number. */
const MAX_ADDRESSES = 4_096;

/** The location of a client, which decides how it reaches a task (rule N2). `outside`: not on this host or the overlay network. `bridge`: in a container on Docker's own networks. `flat`: in one on the overlay network. `host`: this host itself, which reaches both. `apart`: like `flat`, but it shares no network with the service. */
export const FROM = { outside: 0, bridge: 1, flat: 2, host: 3, apart: 4 } as const;
export type Standpoint = (typeof FROM)[keyof typeof FROM];

/**
 * The relation of a client to a service. `none`: the client is no task on the service's networks. `neighbour`: it is such a task.
 * `translated`: a neighbour whose host translates the service's addresses (rule L6). `member`: a task of the service itself.
 */
export const RELATION = { none: 0, neighbour: 1, translated: 2, member: 3 } as const;
export type Relation = (typeof RELATION)[keyof typeof RELATION];

export interface Client {
  readonly from: Standpoint;
  /** true: questions for other names are forwarded; hosts of the mesh forward for each other's containers (rule N3) */
  readonly isOfMesh: boolean;
  /** stack of the asking task, if it is a container known here */
  readonly stack: string | undefined;
  readonly networks: readonly string[] | undefined;
  /** the tasks at the client's address; several if containers share a network namespace */
  readonly tasks: readonly KnownTask[];
  /** resolvers that its service names for all names outside the mesh */
  readonly resolvers: readonly string[] | undefined;
  /** replies for all clients like this one: the hash of the question, and where the reply is in `kept` (`replies.ts`) */
  readonly replies: Map<number, number>;
}

/** All clients since the last change of the zone. */
export interface Clients {
  byAddress: Map<string, Client>;
  /** one object for all clients in the same place */
  byStanding: Map<string, Client>;
  /** the cached replies to these clients, and how many bytes of this buffer are in use */
  kept: Uint8Array;
  keptBytes: number;
}

export const createClients = (): Clients => ({
  byAddress: new Map(),
  byStanding: new Map(),
  kept: new Uint8Array(0),
  keptBytes: 0,
});

export function forgetClients(clients: Clients): void {
  clients.byAddress.clear();
  clients.byStanding.clear();
  clients.keptBytes = 0;
}

/** Finds the client at an IP address. Any other text counts as a stranger. */
export function clientAt(zone: Zone, address: string): Client {
  const { byAddress, byStanding } = zone.clients;
  const cached = byAddress.get(address);
  if (cached !== undefined) return cached;
  const plain = plainAddress(address);
  const from = standpointOf(zone, plain);
  const isOfMesh = from !== FROM.outside || zone.hostAddresses.has(plain);
  const known = zone.localTasks.get(plain) ?? [];
  const { stack, resolvers } = known.at(-1)?.entry.service ?? {};
  const networks = known.some(({ entry }) => entry.service.networks)
    ? known.flatMap(({ entry }) => entry.service.networks ?? [])
    : undefined;
  const tasks = from === FROM.flat || from === FROM.bridge ? known : [];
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

function standpointOf(zone: Zone, plain: string): Standpoint {
  if (plain === '::1' || plain === zone.hosts.get(zone.self)?.address) return FROM.host;
  const address = parseIpv4(plain);
  if (address === undefined) return FROM.outside;
  const around = zone.localSubnets.filter((subnet) => contains(subnet, address));
  // A client at any address of this host is this host.
  if (around.some(isOneAddress) || (around.length > 0 && address >>> 24 === LOOPBACK)) return FROM.host;
  if (zone.flat.has(address >>> 8)) return FROM.flat;
  return around.length > 0 ? FROM.bridge : FROM.outside;
}

/** Returns the client's place for this service. */
export const standpointBefore = (client: Client, subject: Subject): Standpoint =>
  client.from === FROM.flat && 'entry' in subject && !sharesNetwork(client, subject.entry)
    ? FROM.apart
    : client.from;

export function relationTo(client: Client, subject: Subject): Relation {
  if (client.tasks.length === 0 || !('entry' in subject)) return RELATION.none;
  if (client.tasks.some(({ entry }) => entry === subject.entry)) return RELATION.member;
  if (!sharesNetwork(client, subject.entry)) return RELATION.none;
  const isTranslated = client.from === FROM.flat && client.tasks.some(({ isHere }) => isHere);
  return isTranslated ? RELATION.translated : RELATION.neighbour;
}

/** True if the client and the service share a network. Clients that are not tasks, such as hosts, are on all networks. */
export const sharesNetwork = ({ networks }: Client, { service }: ServiceEntry): boolean =>
  !networks || !service.networks || service.networks.some((network) => networks.includes(network));
