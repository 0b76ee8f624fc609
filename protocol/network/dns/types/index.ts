/**
 * The DNS types of our records. To add one, write a file here that exports a `RecordType`, and add its line below. A
 * question for any other type gets "no data" (RFC 2308).
 */
import { a } from './a.ts';
import { aaaa } from './aaaa.ts';
import { ns } from './ns.ts';
import { ptr } from './ptr.ts';
import type { RecordType } from './record-type.ts';
import { soa } from './soa.ts';
import { srv } from './srv.ts';
import { txt } from './txt.ts';

export const RECORD_TYPES: readonly RecordType[] = [a, aaaa, ns, ptr, soa, srv, txt];

const byCode = new Map(RECORD_TYPES.map((type) => [type.code, type]));

export const typeOfCode = (code: number): RecordType | undefined => byCode.get(code);

/** Finds a type by its name, such as `a` or `SRV`. Undefined: we never answer with this type. */
export const typeOfName = (name: string): RecordType | undefined =>
  RECORD_TYPES.find((type) => type.name === name.toUpperCase());
