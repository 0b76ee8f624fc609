/** SOA: part of every negative answer; limits how long a resolver may keep it. */
import { encodeNamePrefix } from '../name.ts';
import { DNS_TTL_SECONDS } from '../record.ts';
import { NAMESERVER_LABEL } from './ns.ts';
import type { DnsRecordType } from './record-type.ts';

const MAILBOX = 'hostmaster';
/** Only the last timer, the negative time to live, has an effect, since this zone is never transferred. */
const TIMERS = [60, 10, 600, DNS_TTL_SECONDS];

export const soaRecordType: DnsRecordType = {
  code: 6,
  name: 'SOA',
  records(zone, subject) {
    if (subject.kind !== 'apex') return [];
    const numbers = [zone.serial, ...TIMERS];
    const bytes = numbers.flatMap((number) => [number >>> 24, number >>> 16, number >>> 8, number]);
    const names = [{ prefix: encodeNamePrefix(NAMESERVER_LABEL) }, { prefix: encodeNamePrefix(MAILBOX) }];
    const text = `${NAMESERVER_LABEL}.${zone.domain}. ${MAILBOX}.${zone.domain}. ${numbers.join(' ')}`;
    return [{ parts: [...names, Uint8Array.from(bytes)], text }];
  },
};
