/** The interface of a DNS type. `index.ts` lists all types. */
import type { Relation, Standpoint } from '../client.ts';
import type { Subject } from '../owners.ts';
import type { ZoneRecord } from '../record.ts';
import type { Zone } from '../zone.ts';

export interface RecordType {
  /** the type's number in questions and records (IANA), and its usual name */
  readonly code: number;
  readonly name: string;
  /** returns the records of this type at a subject, for a client at the place `from` */
  records(zone: Zone, subject: Subject, from: Standpoint, relation: Relation): ZoneRecord[];
}
