/** NS of the zone: every agent answers for the whole zone, so each names itself. */
import { encodeNamePrefix } from '../name.ts';
import { addressBytes } from './a.ts';
import type { DnsRecordType } from './record-type.ts';

export const NAMESERVER_LABEL = 'ns';

export const nsRecordType: DnsRecordType = {
  code: 2,
  name: 'NS',
  records(zone, subject) {
    if (subject.kind !== 'apex') return [];
    const addresses = addressBytes(zone.hosts.get(zone.self)?.address);
    return [
      {
        parts: [{ prefix: encodeNamePrefix(NAMESERVER_LABEL) }],
        text: `${NAMESERVER_LABEL}.${zone.domain}.`,
        glue: { at: 0, addresses },
      },
    ];
  },
};
