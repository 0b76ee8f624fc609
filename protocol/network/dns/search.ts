/**
 * Completes a container's short name by the search domains of its host (rule N10). The agent does this
 * itself: the search list of a running container cannot change, and musl ignores it on Docker's networks.
 */
import { DNS_CLIENT_LOCATION, dnsClientAt } from './client.ts';
import { lookUpName } from './lookup.ts';
import { encodeName } from './name.ts';
import { isPrivateDnsName } from './special.ts';
import { aRecordType } from './types/a.ts';
import { aaaaRecordType } from './types/aaaa.ts';
import { questionEndOffset, readUpstreamAnswer, TTL_TO_RDATA, upstreamReply } from './upstream-answer.ts';
import {
  DNS_HEADER_BYTES,
  type DnsQuery,
  type DnsWriter,
  MAX_DNS_TCP_BYTES,
  parseQuery,
  RCODE,
  readUint16,
  writeRecord,
} from './wire.ts';
import type { MeshZone } from './zone.ts';

const CNAME = 5;
/**
 * Longer names count as complete. Otherwise a wildcard in a search domain would answer a mail server's
 * queries to block lists.
 */
const MAX_LABELS = 3;

interface Completed {
  name: Uint8Array;
  /** only the resolvers of the site may be asked */
  isOfSite: boolean;
  /** the refusal that `answer` would prepare for this name */
  refusal: Uint8Array;
}

export interface SearchDomainPlan {
  /**
   * A single label is tried with the domains first, and any other name as it stands first, as on the host.
   */
  isSingleLabel: boolean;
  names: Completed[];
}

/**
 * Plans the search for a query that `answer` wants forwarded. Undefined: the name is only asked as it stands.
 */
export function planSearchDomains(
  zone: MeshZone,
  packet: Uint8Array,
  address: string,
  refusal: Uint8Array,
  domains: readonly string[],
): SearchDomainPlan | undefined {
  const client = dnsClientAt(zone, address);
  const query = parseQuery(packet);
  const isContainer = client.from === DNS_CLIENT_LOCATION.flat || client.from === DNS_CLIENT_LOCATION.bridge;
  if (!query || !isContainer || !mayBeShort(zone, query)) return undefined;
  const hasOwnSearch = client.tasks.some(({ entry }) => entry.service.hasOwnSearch);
  const names = (hasOwnSearch ? [] : domains).flatMap((domain) => {
    const text = `${query.name}.${domain}`;
    const name = encodeName(text);
    const { kind } = lookUpName(zone, text, client);
    if (!name || (kind !== 'outside' && kind !== 'site')) return [];
    const parts = [...refusal.subarray(0, DNS_HEADER_BYTES), ...name, ...refusal.subarray(query.nameEnd)];
    return { name, isOfSite: kind === 'site', refusal: Uint8Array.from(parts) };
  });
  return { isSingleLabel: !query.name.includes('.'), names };
}

/**
 * A name below a stack or a private domain is complete, and must not reach a public resolver as part of
 * another name.
 */
function mayBeShort(zone: MeshZone, { name, type }: DnsQuery): boolean {
  if (!zone.loaded || name === '' || (type !== aRecordType.code && type !== aaaaRecordType.code))
    return false;
  const labels = name.split('.');
  if (labels.length === 1) return true;
  return labels.length <= MAX_LABELS && !isPrivateDnsName(name) && !zone.nodes.has(labels.at(-1)!);
}

/**
 * Builds the reply to the short name from the `reply` for a completed one: a CNAME, and the addresses behind
 * it. Undefined: that reply has no address. The records are written again, since their names point into the
 * other message.
 */
export function cnameReply(
  completed: Completed,
  reply: Uint8Array,
  refusal: Uint8Array,
  limit: number,
): Uint8Array | undefined {
  const questionEnd = questionEndOffset(completed.refusal);
  const type = readUint16(completed.refusal, questionEnd - 4);
  const found = readUpstreamAnswer(reply, questionEnd);
  if (found?.rcode !== RCODE.NOERROR) return undefined;
  const { records, keepSeconds: ttlSeconds } = found;
  // A record has its type 4 bytes before its time to live, and the length of its data 4 bytes after.
  const addresses = found.ttlsAt
    .slice(0, found.counts[0])
    .filter((at) => readUint16(records, at - 4) === type)
    .map((at) => records.subarray(at + TTL_TO_RDATA, at + TTL_TO_RDATA + readUint16(records, at + 4)));
  if (addresses.length === 0) return undefined;
  const start = questionEndOffset(refusal);
  const bytes = new Uint8Array(MAX_DNS_TCP_BYTES);
  const writer: DnsWriter = { bytes, at: start, limit: bytes.length, domain: completed.name, domainAt: 0 };
  const alias = { ownerAt: DNS_HEADER_BYTES, type: CNAME, ttlSeconds, parts: [completed.name] };
  const ownerAt = writeRecord(writer, alias);
  const written = addresses.map((one) => writeRecord(writer, { ownerAt, type, ttlSeconds, parts: [one] }));
  const ttlsAt = [ownerAt, ...written].filter((at) => at > 0).map((at) => at - start - TTL_TO_RDATA);
  const counts = [ttlsAt.length, 0] as const;
  return upstreamReply(
    { ...found, counts, ttlsAt, records: bytes.subarray(start, writer.at) },
    refusal,
    0,
    limit,
  );
}
