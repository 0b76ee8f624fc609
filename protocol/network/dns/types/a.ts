/** A: IPv4 addresses of services, single tasks and hosts. */

import { ipv4Bytes, parseIpv4 } from '../../../base/addresses/subnet.ts';
import { RELATION, type Relation, type Standpoint } from '../client.ts';
import { answeredLeads, distanceTo, pickServing } from '../endpoint.ts';
import { atThisSite } from '../leads.ts';
import { type ServiceSubject, tasksOf } from '../owners.ts';
import { DISTANCE, type Distance, type ZoneRecord } from '../record.ts';
import type { Zone } from '../zone.ts';
import type { ZoneTask } from '../zone-view.ts';
import type { RecordType } from './record-type.ts';

/** Returns the address's bytes, or nothing if the text is not an IPv4 address. */
export function addressBytes(address: string | undefined): Uint8Array[] {
  const number = address === undefined ? undefined : parseIpv4(address);
  return number === undefined ? [] : [ipv4Bytes(number)];
}

export const addressRecords = (address: string | undefined, distance?: Distance): ZoneRecord[] =>
  addressBytes(address).map((bytes) => ({ parts: [bytes], text: bytes.join('.'), distance }));

/** Returns the addresses that outlive containers (rule L3). Undefined: this client gets those of the containers. */
function lastingRecords(zone: Zone, subject: ServiceSubject, relation: Relation): ZoneRecord[] | undefined {
  if (relation !== RELATION.translated || subject.kind !== 'service' || subject.isOfTasks) return undefined;
  const leads = answeredLeads(zone, subject.entry.service);
  if (leads.length === 0) return undefined;
  return leads.flatMap(({ address, slot, tasks }) => {
    const own = tasks.find((task) => task.slot === slot);
    return addressRecords(address, own ? distanceTo(zone, subject.entry.service, own) : DISTANCE.absent);
  });
}

/** Returns the records of tasks, preferably of this site. Cluster members must find each other, and clients all shards, so those get the tasks of all sites (rule N26). */
function taskRecords(
  zone: Zone,
  subject: ServiceSubject,
  from: Standpoint,
  relation: Relation,
): ZoneRecord[] {
  const recordsOf = (tasks: readonly ZoneTask[]): ZoneRecord[] =>
    pickServing(zone, subject.entry.service, tasks, from, (at) => addressRecords(at.address, at.distance));
  const all = tasksOf(subject, relation);
  const isOfService = subject.kind === 'service' && !subject.isOfTasks;
  const wantsAll = !isOfService || relation === RELATION.member || subject.entry.service.addresses?.isSharded;
  const near = wantsAll ? [] : recordsOf(atThisSite([...all]));
  return near.length > 0 ? near : recordsOf(all);
}

export const a: RecordType = {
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
