/**
 * Answers one DNS query with one reply. It has no side effects and a bounded cost, and answers every input;
 * the verdict says whether to send `out`, forward the query or send nothing.
 */
import { type DnsClient, dnsClientAt } from './client.ts';
import { composeDnsReply, type DnsResolution } from './compose.ts';
import { lookUpName, type NameLookup } from './lookup.ts';
import type { DnsNameNode } from './owners.ts';
import type { RecordSet } from './record.ts';
import { cacheReply, readCacheableQuery, writeCachedReply } from './replies.ts';
import { recordSetFor } from './sets.ts';
import { DNS_RECORD_TYPES, recordTypeByCode } from './types/index.ts';
import {
  CLASS_IN,
  DNS_FLAG,
  type DnsQuery,
  type Edns,
  MAX_DNS_TCP_BYTES,
  MAX_DNS_UDP_BYTES,
  MIN_DNS_UDP_BYTES,
  OPCODE_MASK,
  parseQuery,
  QTYPE,
  RCODE,
  type Rcode,
} from './wire.ts';
import type { MeshZone } from './zone.ts';

export type Transport = 'udp' | 'tcp';

interface Answer {
  /**
   * reply: send `out`. drop: send nothing. forward: ask an upstream; `out` holds a refusal for when that
   * fails.
   * forwardToSite: ask only resolvers of the site; without any, `out` says that the name does not exist.
   */
  verdict: 'reply' | 'drop' | 'forward' | 'forwardToSite';
  /** bytes of `out` */
  length: number;
  /** most bytes that the client accepts */
  limit: number;
  /** false: the client is a stranger, whose UDP address may be forged */
  isOfMesh: boolean;
  /** resolvers to ask instead of the usual ones */
  resolvers?: readonly string[] | undefined;
}

/**
 * A stranger's answer over UDP has at most this many times the bytes of its query, since its address may be
 * forged (BCP 140).
 */
const MAX_AMPLIFICATION = 4;

const VERDICTS = { world: 'forward', site: 'forwardToSite', nobody: 'reply' } as const;

/** The answer to "all types", in the form of an HINFO record (RFC 8482). */
const HINFO = 13;
const MINIMAL_ANY: RecordSet = {
  records: [{ parts: [Uint8Array.of(7, 82, 70, 67, 56, 52, 56, 50, 0)], text: 'RFC8482' }],
  rings: [0, 0, 1],
};

/**
 * Answers the query `packet` from `address`. `rotation` is any number from 0 on; a random one spreads clients
 * over the records. `out` needs 512 bytes, less gives `drop`.
 */
export function answerDnsQuery(
  packet: Uint8Array,
  transport: Transport,
  address: string,
  zone: MeshZone,
  rotation: number,
  out: Uint8Array,
): Answer {
  if (out.length < MIN_DNS_UDP_BYTES)
    return { verdict: 'drop', length: 0, limit: out.length, isOfMesh: false };
  const client = dnsClientAt(zone, address);
  const { isOfMesh, resolvers } = client;
  const recursive = (zone.recursive || resolvers !== undefined) && isOfMesh;
  const most = isOfMesh || transport === 'tcp' ? out.length : MAX_AMPLIFICATION * packet.length;
  const plain = readCacheableQuery(packet);
  if (plain !== undefined) {
    const limit = Math.min(most, limitOf(transport, plain.edns, out));
    const length = writeCachedReply(zone.clients, client, packet, plain, { recursive, rotation, out, limit });
    if (length > 0) return { verdict: 'reply', length, limit, isOfMesh };
  }
  const query = parseQuery(packet);
  const limit = Math.min(most, limitOf(transport, query?.edns, out));
  if (query === undefined) return { verdict: 'drop', length: 0, limit, isOfMesh };
  const frame = { recursive, rotation, out, limit };
  const outcome = resolve(query, zone, client, recursive);
  const composed = composeDnsReply(packet, query, outcome, zone, frame);
  if (outcome.rcode === RCODE.NOERROR && plain?.nameEnd === query.nameEnd)
    cacheReply(zone.clients, client, plain, frame, composed);
  const verdict = VERDICTS[outcome.forward ?? 'nobody'];
  return { verdict, length: composed.length, limit, isOfMesh, resolvers };
}

const limitOf = (transport: Transport, edns: Edns | undefined, out: Uint8Array): number =>
  Math.min(out.length, transport === 'tcp' ? MAX_DNS_TCP_BYTES : udpLimit(edns?.udpBytes ?? 0));

const udpLimit = (wanted: number): number => Math.min(Math.max(wanted, MIN_DNS_UDP_BYTES), MAX_DNS_UDP_BYTES);

function resolve(query: DnsQuery, zone: MeshZone, client: DnsClient, recursive: boolean): DnsResolution {
  const fault = faultOf(query);
  if (fault !== undefined) return { rcode: fault, ours: false };
  const found: NameLookup = isOfRoot(query) ? { kind: 'outside' } : lookUpName(zone, query.name, client);
  // Names outside the mesh are not cached here, so they are refused without the flag "recursion desired".
  const isForwarded = recursive && (query.flags & DNS_FLAG.recursionDesired) !== 0;
  switch (found.kind) {
    case 'owner':
      return {
        rcode: RCODE.NOERROR,
        ours: found.ours,
        ...setAt(zone, found.owner, query.type, client),
      };
    case 'empty':
      return { rcode: RCODE.NOERROR, ours: found.ours };
    case 'missing':
      return { rcode: RCODE.NXDOMAIN, ours: found.ours };
    case 'unloaded':
      return { rcode: RCODE.SERVFAIL, ours: false };
    case 'outside':
      return { rcode: RCODE.REFUSED, ours: false, forward: isForwarded ? 'world' : undefined };
    case 'site':
      return { rcode: RCODE.NXDOMAIN, ours: false, forward: isForwarded ? 'site' : undefined };
  }
}

/**
 * True for questions that only the root's servers can answer: the keys of a top-level domain, and whether it
 * is signed. Resolvers that check signatures ask this of `com` and `internal` alike, and take a missing proof
 * for a forgery.
 */
const isOfRoot = ({ name, type }: DnsQuery): boolean =>
  (type === QTYPE.DS || type === QTYPE.DNSKEY) && !name.includes('.');

/** Finds a fault that does not depend on the name. Undefined: the query is an ordinary one. */
function faultOf(query: DnsQuery): Rcode | undefined {
  if ((query.flags & OPCODE_MASK) !== 0) return RCODE.NOTIMP;
  if (!query.wellFormed || query.questions !== 1) return RCODE.FORMERR;
  if (query.edns !== undefined && query.edns.version > 0) return RCODE.BADVERS;
  if (query.class !== CLASS_IN) return RCODE.REFUSED;
  // Refuse zone transfers and similar requests.
  if (query.type >= QTYPE.TKEY && query.type <= QTYPE.MAILA) return RCODE.REFUSED;
  return undefined;
}

function setAt(
  zone: MeshZone,
  owner: DnsNameNode,
  code: number,
  client: DnsClient,
): { set?: RecordSet; type?: number } {
  if (code === QTYPE.ANY) {
    const hasAnyRecord = DNS_RECORD_TYPES.some(
      (type) => recordSetFor(zone, owner, type, client).records.length > 0,
    );
    return hasAnyRecord ? { set: MINIMAL_ANY, type: HINFO } : {};
  }
  const type = recordTypeByCode(code);
  return type === undefined ? {} : { set: recordSetFor(zone, owner, type, client), type: code };
}
