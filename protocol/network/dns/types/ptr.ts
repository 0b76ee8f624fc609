/** PTR: the name of a host's address, and of a container's address if the client can reach it. */
import { encodeNamePrefix } from '../name.ts';
import type { DnsRecordType } from './record-type.ts';

export const ptrRecordType: DnsRecordType = {
  code: 12,
  name: 'PTR',
  records: (zone, subject) =>
    subject.kind === 'reverse'
      ? [{ parts: [{ prefix: encodeNamePrefix(subject.name) }], text: `${subject.name}.${zone.domain}.` }]
      : [],
};
