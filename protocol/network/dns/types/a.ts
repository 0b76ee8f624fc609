/** A: IPv4 addresses of services, single tasks and hosts. */

import { ipv4Bytes, parseIpv4 } from '../../../base/addresses/subnet.ts';
import { DNS_CLIENT_RELATION, type DnsClientLocation, type DnsClientRelation } from '../client.ts';
import { answeredVips, distanceTo, mapServingTasks } from '../endpoint.ts';
import { type ServiceNameSubject, subjectTasks } from '../owners.ts';
import { DNS_DISTANCE, type DnsDistance, type ZoneRecord } from '../record.ts';
import { preferLocalSite } from '../vips.ts';
import type { MeshZone } from '../zone.ts';
import type { ZoneTask } from '../zone-view.ts';
import type { DnsRecordType } from './record-type.ts';

/** Returns the address's bytes, or nothing if the text is not an IPv4 address. */
export function addressBytes(address: string | undefined): Uint8Array[] {
  const number = address === undefined ? undefined : parseIpv4(address);
  return number === undefined ? [] : [ipv4Bytes(number)];
}

export const addressRecords = (address: string | undefined, distance?: DnsDistance): ZoneRecord[] =>
  addressBytes(address).map((bytes) => ({ parts: [bytes], text: bytes.join('.'), distance }));

/**
 * Returns the addresses that outlive containers (rule L3). Undefined: this client gets those of the
 * containers.
 */
function lastingRecords(
  zone: MeshZone,
  subject: ServiceNameSubject,
  relation: DnsClientRelation,
): ZoneRecord[] | undefined {
  if (relation !== DNS_CLIENT_RELATION.translated || subject.kind !== 'service' || subject.isOfTasks)
    return undefined;
  const leads = answeredVips(zone, subject.entry.service);
  if (leads.length === 0) return undefined;
  return leads.flatMap(({ address, slot, tasks }) => {
    const own = tasks.find((task) => task.slot === slot);
    return addressRecords(address, own ? distanceTo(zone, subject.entry.service, own) : DNS_DISTANCE.absent);
  });
}

/**
 * Returns the records of tasks, preferably of this site. Cluster members must find each other, and clients
 * all shards, so those get the tasks of all sites (rule N26).
 */
function taskRecords(
  zone: MeshZone,
  subject: ServiceNameSubject,
  from: DnsClientLocation,
  relation: DnsClientRelation,
): ZoneRecord[] {
  const recordsOf = (tasks: readonly ZoneTask[]): ZoneRecord[] =>
    mapServingTasks(zone, subject.entry.service, tasks, from, (at) =>
      addressRecords(at.address, at.distance),
    );
  const all = subjectTasks(subject, relation);
  const isOfService = subject.kind === 'service' && !subject.isOfTasks;
  const wantsAll =
    !isOfService || relation === DNS_CLIENT_RELATION.member || subject.entry.service.addresses?.isSharded;
  const near = wantsAll ? [] : recordsOf(preferLocalSite([...all]));
  return near.length > 0 ? near : recordsOf(all);
}

export const aRecordType: DnsRecordType = {
  code: 1,
  name: 'A',
  records(zone, subject, from, relation) {
    switch (subject.kind) {
      case 'service':
      case 'slot':
      case 'container':
        return lastingRecords(zone, subject, relation) ?? taskRecords(zone, subject, from, relation);
      case 'agent':
        return subject.hosts
          .filter((host) => host.alive)
          .flatMap((host) => addressRecords(host.agentAddress));
      case 'host':
        return subject.hosts.filter((host) => host.alive).flatMap((host) => addressRecords(host.address));
      case 'nameserver':
        return addressRecords(zone.hosts.get(zone.self)?.address);
      case 'loopback':
        return addressRecords('127.0.0.1');
      default:
        return [];
    }
  },
};
