/** Finds what the zone contains for a question, without any packets. */

import { ipBlockOf } from '../../base/addresses/range.ts';
import { isServiceIpBlock } from '../../base/addresses/service-block.ts';
import { parseIpv4, subnetContains } from '../../base/addresses/subnet.ts';
import { DNS_CLIENT_LOCATION, type DnsClient, sharesNetwork } from './client.ts';
import { lowerCase, parentDnsName, relativeDnsName } from './name.ts';
import {
  createDnsNameNode,
  type DnsNameNode,
  isPortNumber,
  type NameSubject,
  serviceDnsName,
  taskDnsName,
  type ZoneServiceEntry,
} from './owners.ts';
import { hasPassedFor, preferenceOf } from './rivals.ts';
import { isIntranetName, isLocalhost, isPrivateDnsName, reversedAddress } from './special.ts';
import { outranksTaskNames, subjectsOfTaskName } from './task-names.ts';
import type { MeshZone } from './zone.ts';

/** The result of a search. `ours`: the name is in the mesh's domain, where we are the authority. */
export type NameLookup =
  | { kind: 'owner'; ours: boolean; owner: DnsNameNode }
  /** the name exists, but has no records */
  | { kind: 'empty'; ours: boolean }
  | { kind: 'missing'; ours: boolean }
  /** our name, but no view has been loaded yet */
  | { kind: 'unloaded' }
  /** a name outside the mesh */
  | { kind: 'outside' }
  /** a private name that is not ours; only the site's own resolvers may know it */
  | { kind: 'site' };

/** Finds a name, given as lower-case text. */
export function lookUpName(zone: MeshZone, name: string, client: DnsClient): NameLookup {
  const relative = relativeDnsName(zone.domain, name);
  if (relative !== undefined) return zone.loaded ? findOurs(zone, relative, client) : { kind: 'unloaded' };
  if (isLocalhost(name))
    return { kind: 'owner', ours: false, owner: createDnsNameNode({ kind: 'loopback' }) };
  const address = reversedAddress(name);
  const known = address === undefined ? undefined : nameOfAddress(zone, address, client);
  if (known !== undefined)
    return { kind: 'owner', ours: false, owner: createDnsNameNode({ kind: 'reverse', name: known }) };
  const short = findShort(zone, name, client);
  if (short !== undefined) return short;
  if (!isPrivateDnsName(name)) return { kind: 'outside' };
  if (address !== undefined && !zone.loaded) return { kind: 'unloaded' };
  // A parent of our domain must exist: otherwise a resolver would take all names below it for missing (RFC
  // 8020).
  if (relativeDnsName(name, zone.domain) !== undefined) return { kind: 'empty', ours: false };
  const isOurs = address === undefined ? zone.nodes.has(name) : isOwnAddress(zone, address);
  return isOurs || !isIntranetName(name) ? { kind: 'missing', ours: false } : { kind: 'site' };
}

/** Prefix of a service's name that stands for one task or port. */
const PART = /^(?:\d+|_[^.]+\._(?:tcp|udp))\./;

/** Removes the labels of a task or port. The tasks of a global service are named after their hosts. */
function serviceNameIn({ nodes }: MeshZone, name: string): string {
  const parent = parentDnsName(name);
  const isGlobal = ({ subject }: DnsNameNode): boolean =>
    'entry' in subject && subject.entry.service.isGlobal === true;
  const isOfHost = nodes.get(parent)?.owners.some(isGlobal) && nodes.has(`${name.split('.')[0]}.hosts`);
  return isOfHost ? parent : name.replace(PART, '');
}

/** True for a name of a removed service, or of one of its tasks or ports. */
function isReserved({ reserved, nodes }: MeshZone, name: string): boolean {
  const [first] = name.split('.');
  const isOfTasks = first === 'tasks' || nodes.has(`${first}.hosts`);
  return reserved.has(name) || reserved.has(isOfTasks ? parentDnsName(name) : name.replace(PART, ''));
}

/** Matches `db` and `db.shop`, the names that containers ask for most. */
const MAY_BE_SERVICE = /^[^.]+(?:\.[^.]+)?$/;

/**
 * Finds a name of the mesh without its domain, such as `web`, `db.shop` or `_http._tcp.web`: nginx and other
 * programs use no search domains, and neither does musl on Docker's networks. It must not go to other
 * resolvers, since `.shop` is a real domain (rule N8).
 */
function findShort(zone: MeshZone, name: string, client: DnsClient): NameLookup | undefined {
  if (client.from !== DNS_CLIENT_LOCATION.bridge && client.from !== DNS_CLIENT_LOCATION.flat)
    return undefined;
  // After this SERVFAIL Docker's resolver asks the agent of another host, which may know.
  if (!zone.loaded) return MAY_BE_SERVICE.test(name) ? { kind: 'unloaded' } : undefined;
  // A task that does not run has no name, but its service has one.
  const isHeld = [name, serviceNameIn(zone, name)].some((known) =>
    zone.nodes.get(known)?.owners.some(({ subject }) => !isHidden(subject, client)),
  );
  // A stack's name has no records, but names below it exist (RFC 8020).
  const isStack = !name.includes('.') && zone.nodes.has(name);
  const isKnown = isHeld || isStack || isReserved(zone, name) || taskOwners(zone, name, client).length > 0;
  return isKnown ? { ...findOurs(zone, name, client), ours: false } : undefined;
}

/**
 * Lists the owners of a name that Docker would give a task, unless a service or an alias has it (rule N28).
 */
function taskOwners(zone: MeshZone, name: string, client: DnsClient): DnsNameNode[] {
  const subjects = subjectsOfTaskName(zone, name, client).filter((subject) => !isHidden(subject, client));
  if (subjects.length === 0) return [];
  const others = zone.nodes.get(name)?.owners ?? [];
  const isTaken = others.some(
    ({ subject }) => !isHidden(subject, client) && outranksTaskNames(subject, client),
  );
  return isTaken ? [] : subjects.map(createDnsNameNode);
}

/** True for addresses of containers, of services and of this host, which no other resolver knows. */
function isOwnAddress({ flat, localSubnets }: MeshZone, text: string): boolean {
  const address = parseIpv4(text) ?? 0;
  const block = ipBlockOf(text) ?? 0;
  return (
    flat.has(block) ||
    isServiceIpBlock(block) ||
    localSubnets.some((subnet) => subnetContains(subnet, address))
  );
}

function findOurs(
  zone: MeshZone,
  relative: string,
  client: DnsClient,
): Extract<NameLookup, { ours: boolean }> {
  const ofPort = numberedPortOwner(zone, relative, client);
  if (ofPort) return { kind: 'owner', ours: true, owner: ofPort };
  const ofTasks = taskOwners(zone, relative, client);
  const owners = ofTasks.length > 0 ? ofTasks : zone.nodes.get(relative)?.owners;
  if (owners === undefined)
    return { kind: isEmptyPortName(zone, relative, client) ? 'empty' : 'missing', ours: true };
  const candidates = owners.filter(({ subject }) => isInResolvedStack(zone, subject, client));
  const owner = chooseOwner(candidates, client);
  return owner === undefined ? { kind: 'empty', ours: true } : { kind: 'owner', ours: true, owner };
}

/**
 * False for `2.web` or `_http._tcp.web` of another stack than the one that `web` resolves to for this client.
 * Otherwise that stack would answer while the client's own replica is down (rule N6).
 */
function isInResolvedStack(zone: MeshZone, subject: NameSubject, client: DnsClient): boolean {
  const base = 'base' in subject ? subject.base : undefined;
  if (base === undefined || subject.kind === 'service') return true;
  const resolved = chooseOwner(zone.nodes.get(base)?.owners ?? [], client);
  return resolved !== undefined && stackOf(resolved.subject) === stackOf(subject);
}

/**
 * Splits a name such as `_80._tcp.web` or `_tcp.web`, and finds the service that its last labels mean to this
 * client.
 */
function readPortName(zone: MeshZone, relative: string, client: DnsClient) {
  const [, port, protocol, name] = /^(?:_([^.]+)\.)?_(tcp|udp)\.(.+)$/.exec(relative) ?? [];
  if (protocol === undefined || name === undefined) return undefined;
  const subject = chooseOwner(zone.nodes.get(name)?.owners ?? [], client)?.subject;
  if (subject?.kind !== 'service') return undefined;
  return { entry: subject.entry, scope: subject.scope, port, protocol };
}

/**
 * A service has a name for every port number, though the zone stores only those of its published ports
 * (rule N31).
 */
function numberedPortOwner(zone: MeshZone, relative: string, client: DnsClient): DnsNameNode | undefined {
  const named = readPortName(zone, relative, client);
  if (named?.port === undefined || !isPortNumber(named.port)) return undefined;
  return named.entry.owners.get(relative) ?? createDnsNameNode({ ...named, kind: 'port', port: named.port });
}

/**
 * True for `_tcp.SERVICE`, which has names below it, and for a port's name of a service without tasks. Such a
 * service shows no ports, so any of them may exist.
 */
function isEmptyPortName(zone: MeshZone, relative: string, client: DnsClient): boolean {
  const named = readPortName(zone, relative, client);
  return named !== undefined && (named.port === undefined || named.entry.service.tasks.length === 0);
}

/**
 * Chooses the owner of a name that several services claim: the best rank, then one that can answer, then the
 * older id (rule R3). A bare name that only other stacks hold, and several of them, has no owner (rule N6);
 * stacks on a network of the client come first.
 */
function chooseOwner(all: readonly DnsNameNode[], client: DnsClient): DnsNameNode | undefined {
  const owners = all.filter(({ subject }) => !isHidden(subject, client) && !hasPassedFor(subject, client));
  if (owners.length <= 1) return owners[0];
  const ranks = owners.map(({ subject }) => {
    const isApart = 'entry' in subject && !sharesNetwork(client, subject.entry);
    return rankOf(subject, client.stack) + (isApart ? RANK.apart : 0);
  });
  const best = Math.min(...ranks);
  const rivals = owners.filter((_, i) => ranks[i] === best);
  if (isForeignBare(best) && new Set(rivals.map(({ subject }) => stackOf(subject))).size > 1)
    return undefined;
  return rivals.reduce((one, other) => {
    const lead = preferenceOf(other.subject) - preferenceOf(one.subject);
    return lead < 0 || (lead === 0 && idOf(other.subject) < idOf(one.subject)) ? other : one;
  });
}

/**
 * True for a clone's bare name when asked from another stack. Otherwise the clone would make the original's
 * short names ambiguous, or answer for them once the original is gone (rule Q1).
 */
const isHidden = (subject: NameSubject, { stack }: DnsClient): boolean =>
  'entry' in subject &&
  subject.scope === 'bare' &&
  subject.entry.service.isClone === true &&
  stackOf(subject) !== stack;

const idOf = (subject: NameSubject): string => ('entry' in subject ? subject.entry.id : '');
const stackOf = (subject: NameSubject) => ('entry' in subject ? subject.entry.service.stack : undefined);

const RANK = { qualified: 0, ownBare: 1, full: 2, foreignBare: 3, ofTask: 4, apart: 8, ofZone: 16 } as const;
const isForeignBare = (rank: number): boolean => rank % RANK.ofTask === RANK.foreignBare;

/**
 * Ranks an owner; lower is better. A service comes before a task of the same name, and the client's own stack
 * before others.
 */
function rankOf(subject: NameSubject, clientStack: string | undefined): number {
  if (!('entry' in subject)) return RANK.ofZone;
  const ofTask = subject.kind === 'service' ? 0 : RANK.ofTask;
  if (subject.scope !== 'bare') return ofTask + RANK[subject.scope];
  const own = clientStack !== undefined && stackOf(subject) === clientStack;
  return ofTask + (own ? RANK.ownBare : RANK.foreignBare);
}

/**
 * Finds the name of an address: a host's for every client, a container's only for clients that can reach it.
 */
function nameOfAddress(zone: MeshZone, address: string, client: DnsClient): string | undefined {
  const host = [...zone.hosts.values()].find((known) => known.alive && known.address === address);
  if (host !== undefined) return `${lowerCase(host.name)}.hosts`;
  if (client.from === DNS_CLIENT_LOCATION.outside) return undefined;
  const task = zone.localTasks.get(address)?.findLast(({ isNamed }) => isNamed);
  const entry = task?.entry ?? serviceAtVip(zone, address);
  if (!entry || !sharesNetwork(client, entry)) return undefined;
  return task ? taskDnsName(entry.service, task.slot) : serviceDnsName(entry.service);
}

/** Finds the service that has this address as one of its own. */
export function serviceAtVip(zone: MeshZone, address: string): ZoneServiceEntry | undefined {
  const block = ipBlockOf(address);
  if (!isServiceIpBlock(block)) return undefined;
  return [...zone.services.values()].find(({ service }) => service.addresses?.block === block);
}
