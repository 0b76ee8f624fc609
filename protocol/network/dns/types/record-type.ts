/** The interface of a DNS type. `index.ts` lists all types. */
import type { DnsClientLocation, DnsClientRelation } from '../client.ts';
import type { NameSubject } from '../owners.ts';
import type { ZoneRecord } from '../record.ts';
import type { MeshZone } from '../zone.ts';

export interface DnsRecordType {
  /** the type's number in questions and records (IANA), and its usual name */
  readonly code: number;
  readonly name: string;
  /** returns the records of this type at a subject, for a client at the place `from` */
  records(
    zone: MeshZone,
    subject: NameSubject,
    from: DnsClientLocation,
    relation: DnsClientRelation,
  ): ZoneRecord[];
}
