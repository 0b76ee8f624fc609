/** Builds the records that a client gets at a name, in the order in which they are sent. */
import {
  clientLocationFor,
  DNS_CLIENT_LOCATION,
  DNS_CLIENT_RELATION,
  type DnsClient,
  type DnsClientLocation,
  type DnsClientRelation,
  relationTo,
} from './client.ts';
import { lowerCase } from './name.ts';
import type { DnsNameNode } from './owners.ts';
import { DNS_DISTANCE, type RecordSet, type ZoneRecord } from './record.ts';
import { addressRecords, aRecordType } from './types/a.ts';
import type { DnsRecordType } from './types/record-type.ts';
import type { MeshZone } from './zone.ts';

/**
 * Returns the records for one client. A task gets its own address first for its own names, from its first
 * moment (rule N11).
 */
export function recordSetFor(
  zone: MeshZone,
  owner: DnsNameNode,
  type: DnsRecordType,
  client: DnsClient,
): RecordSet {
  const { subject } = owner;
  const set = recordSet(zone, owner, type, clientLocationFor(client, subject), relationTo(client, subject));
  if (type !== aRecordType || (subject.kind !== 'service' && subject.kind !== 'slot')) return set;
  const task = client.tasks.find(({ entry }) => entry === subject.entry);
  if (!task || (subject.kind === 'slot' && subject.slot !== lowerCase(task.slot))) return set;
  const own = addressRecords(task.address);
  const others = ringed(
    subject.kind === 'slot' ? [] : set.records.filter(({ text }) => text !== task.address),
  );
  return { records: [...own, ...others.records], rings: [own.length, ...others.rings] };
}

const STANDPOINTS = Object.keys(DNS_CLIENT_LOCATION).length;
const RELATIONS = Object.keys(DNS_CLIENT_RELATION).length;

/**
 * Returns the records of one type at an owner, near ones first and without repetitions. They are kept until
 * the zone changes.
 */
export function recordSet(
  zone: MeshZone,
  owner: DnsNameNode,
  type: DnsRecordType,
  from: DnsClientLocation,
  relation: DnsClientRelation,
): RecordSet {
  if (owner.epoch !== zone.epoch) {
    owner.sets.clear();
    owner.epoch = zone.epoch;
  }
  const key = (type.code * STANDPOINTS + from) * RELATIONS + relation;
  let set = owner.sets.get(key);
  if (set === undefined) {
    const unique = [
      ...new Map(
        type.records(zone, owner.subject, from, relation).map((record) => [record.text, record]),
      ).values(),
    ];
    set = ringed(unique);
    owner.sets.set(key, set);
  }
  return set;
}

function ringed(records: readonly ZoneRecord[]): RecordSet {
  const byDistance = Map.groupBy(records, ({ distance = DNS_DISTANCE.elsewhere }) => distance);
  const rings = [...byDistance].sort(([one], [other]) => one - other).map(([, ring]) => ring);
  return { records: rings.flat(), rings: rings.map((ring) => ring.length) };
}
