/**
 * Writes an outcome as a DNS message: as many records as the client accepts, with names compressed where that
 * is allowed.
 */
import { DNS_CLIENT_LOCATION, DNS_CLIENT_RELATION } from './client.ts';
import { DNS_TTL_SECONDS, MAX_ANSWER_RECORDS, type RecordSet } from './record.ts';
import { recordSet } from './sets.ts';
import { aRecordType } from './types/a.ts';
import { soaRecordType } from './types/soa.ts';
import {
  DNS_FLAG,
  DNS_HEADER_BYTES,
  type DnsQuery,
  type DnsWriter,
  OPCODE_MASK,
  OPT_BYTES,
  type Rcode,
  writeHeader,
  writeOpt,
  writeRecord,
} from './wire.ts';
import type { MeshZone } from './zone.ts';

/** The outcome of a query. `ours`: the name is in the mesh's domain, where we are the authority. */
export interface DnsResolution {
  rcode: Rcode;
  ours: boolean;
  /** resolvers to forward to; undefined: none */
  forward?: 'world' | 'site' | undefined;
  set?: RecordSet;
  type?: number;
}

/** The buffer for a reply, and how to write it. */
export interface ReplyBuffer {
  /** true: names outside the mesh are forwarded for this client */
  recursive: boolean;
  rotation: number;
  out: Uint8Array;
  limit: number;
}

export interface ComposedReply {
  length: number;
  /** number of rotations that give different messages; 0: this message is not complete */
  orders: number;
}

export function composeDnsReply(
  packet: Uint8Array,
  query: DnsQuery,
  outcome: DnsResolution,
  zone: MeshZone,
  frame: ReplyBuffer,
): ComposedReply {
  const { out } = frame;
  const asked = query.wellFormed && query.questions === 1;
  const start = asked ? query.questionEnd : DNS_HEADER_BYTES;
  out.set(packet.subarray(0, start));
  const writer: DnsWriter = {
    bytes: out,
    at: start,
    limit: frame.limit - (query.edns ? OPT_BYTES : 0),
    domain: zone.domainWire,
    // A question in our zone ends with the domain, so every later name can point to it.
    domainAt: outcome.ours ? query.nameEnd - zone.domainWire.length : 0,
  };
  const { answers, glue, isWhole, truncated } = writeAnswers(writer, outcome, frame.rotation);
  const needsSoa = answers === 0 && outcome.ours && !truncated;
  const authority = needsSoa ? writeSoa(writer, zone) : 0;
  const length = writer.at + (query.edns === undefined ? 0 : OPT_BYTES);
  if (query.edns !== undefined) writeOpt(out, writer.at, outcome.rcode, query.edns.dnssecOk);
  const flags =
    (query.flags & (OPCODE_MASK | DNS_FLAG.recursionDesired | DNS_FLAG.checkingDisabled)) |
    (outcome.ours ? DNS_FLAG.authoritative : 0) |
    (truncated ? DNS_FLAG.truncated : 0) |
    (frame.recursive ? DNS_FLAG.recursionAvailable : 0);
  writeHeader(out, {
    id: query.id,
    flags,
    rcode: outcome.rcode,
    counts: [asked ? 1 : 0, answers, authority, query.edns === undefined ? glue : glue + 1],
  });
  return { length, orders: isWhole && needsSoa === authority > 0 ? ordersOf(outcome.set) : 0 };
}

/**
 * Returns the position of the i-th record to write. Records at the same distance are rotated among
 * themselves.
 */
function positionOf(rings: RecordSet['rings'], i: number, rotation: number): number {
  let start = 0;
  for (const size of rings) {
    if (i < start + size) return start + ((i - start + rotation) % size);
    start += size;
  }
  return i;
}

/** Writes as many records as fit, the nearest first. */
function writeAnswers(writer: DnsWriter, { set, type }: DnsResolution, rotation: number) {
  const written = { answers: 0, glue: 0, isWhole: true, truncated: false };
  if (set === undefined || type === undefined) return written;
  const { records, rings } = set;
  const glueOwners: { ownerAt: number; addresses: Uint8Array[] }[] = [];
  const count = Math.min(records.length, MAX_ANSWER_RECORDS);
  for (let i = 0; i < count; i++) {
    const { parts, glue } = records[positionOf(rings, i, rotation)]!;
    const dataAt = writeRecord(writer, {
      ownerAt: DNS_HEADER_BYTES,
      type,
      ttlSeconds: DNS_TTL_SECONDS,
      parts,
    });
    if (dataAt === 0) return { ...written, isWhole: false, truncated: true };
    written.answers++;
    if (glue !== undefined) glueOwners.push({ ownerAt: dataAt + glue.at, addresses: glue.addresses });
  }
  // Addresses of the targets are optional: if they do not fit, they are left out without the truncation flag
  // (RFC 2181).
  for (const { ownerAt, addresses } of glueOwners)
    for (const address of addresses) {
      const record = { ownerAt, type: aRecordType.code, ttlSeconds: DNS_TTL_SECONDS, parts: [address] };
      if (writeRecord(writer, record) === 0) written.isWhole = false;
      else written.glue++;
    }
  return written;
}

/** Counts the different orders. Each ring of records rotates by itself. */
const ordersOf = (set: RecordSet | undefined): number =>
  (set?.rings ?? []).filter((size) => size > 0).reduce(lowestCommonMultiple, 1);

function lowestCommonMultiple(one: number, other: number): number {
  let [a, b] = [one, other];
  while (b > 0) [a, b] = [b, a % b];
  return (one / a) * other;
}

function writeSoa(writer: DnsWriter, zone: MeshZone): number {
  const apex = zone.nodes.get('')!.owners[0]!;
  const { parts } = recordSet(
    zone,
    apex,
    soaRecordType,
    DNS_CLIENT_LOCATION.outside,
    DNS_CLIENT_RELATION.none,
  ).records[0]!;
  const record = { ownerAt: writer.domainAt, type: soaRecordType.code, ttlSeconds: DNS_TTL_SECONDS, parts };
  return writeRecord(writer, record) === 0 ? 0 : 1;
}
