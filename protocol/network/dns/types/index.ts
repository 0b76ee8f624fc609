/**
 * The DNS types of our records. To add one, write a file here that exports a `DnsRecordType`, and add its
 * line below. A question for any other type gets "no data" (RFC 2308).
 */
import { aRecordType } from './a.ts';
import { aaaaRecordType } from './aaaa.ts';
import { nsRecordType } from './ns.ts';
import { ptrRecordType } from './ptr.ts';
import type { DnsRecordType } from './record-type.ts';
import { soaRecordType } from './soa.ts';
import { srvRecordType } from './srv.ts';
import { txtRecordType } from './txt.ts';

export const DNS_RECORD_TYPES: readonly DnsRecordType[] = [
  aRecordType,
  aaaaRecordType,
  nsRecordType,
  ptrRecordType,
  soaRecordType,
  srvRecordType,
  txtRecordType,
];

const byCode = new Map(DNS_RECORD_TYPES.map((type) => [type.code, type]));

export const recordTypeByCode = (code: number): DnsRecordType | undefined => byCode.get(code);

/** Finds a type by its name, such as `a` or `SRV`. Undefined: we never answer with this type. */
export const recordTypeByName = (name: string): DnsRecordType | undefined =>
  DNS_RECORD_TYPES.find((type) => type.name === name.toUpperCase());
