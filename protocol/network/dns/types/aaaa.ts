/**
 * AAAA: the mesh uses IPv4, so only the loopback has a record. All other names answer "no data", never "no
 * such name".
 */
import type { DnsRecordType } from './record-type.ts';

const LOOPBACK = { parts: [Uint8Array.of(...new Uint8Array(15), 1)], text: '::1' };

export const aaaaRecordType: DnsRecordType = {
  code: 28,
  name: 'AAAA',
  records: (_zone, subject) => (subject.kind === 'loopback' ? [LOOPBACK] : []),
};
