/**
 * Reads and writes DNS messages. `parseQuery` reads one untrusted query, and the writer fills the caller's
 * buffer up to a limit. Positions and lengths are in bytes. Nothing here throws.
 */
import { readName, skipName } from './name.ts';

export const DNS_HEADER_BYTES = 12;
export const OPT_BYTES = 11;
/**
 * Sizes over UDP: what every resolver accepts without EDNS, and what passes every path in one piece (RFC
 * 9715).
 */
export const MIN_DNS_UDP_BYTES = 512;
export const MAX_DNS_UDP_BYTES = 1232;
export const MAX_DNS_TCP_BYTES = 65_535;

export const DNS_FLAG = {
  response: 0x8000,
  authoritative: 0x0400,
  truncated: 0x0200,
  recursionDesired: 0x0100,
  recursionAvailable: 0x0080,
  checkingDisabled: 0x0010,
} as const;
export const OPCODE_MASK = 0x7800;
export const RCODE = {
  NOERROR: 0,
  FORMERR: 1,
  SERVFAIL: 2,
  NXDOMAIN: 3,
  NOTIMP: 4,
  REFUSED: 5,
  BADVERS: 16,
} as const;
export type Rcode = (typeof RCODE)[keyof typeof RCODE];
export const CLASS_IN = 1;

/** Types that belong to the protocol itself. The types of our records are in `types/`. */
export const QTYPE = { OPT: 41, DS: 43, DNSKEY: 48, TKEY: 249, MAILA: 254, ANY: 255 } as const;

export interface Edns {
  udpBytes: number;
  version: number;
  dnssecOk: boolean;
}

export interface DnsQuery {
  id: number;
  flags: number;
  /** false: the packet is cut, has trailing bytes or a broken record; the fields below are then not set */
  wellFormed: boolean;
  questions: number;
  /**
   * the first question: its name as text, the position after the name, and the position after the question
   */
  name: string;
  nameEnd: number;
  questionEnd: number;
  type: number;
  class: number;
  edns: Edns | undefined;
}

export const readUint16 = (bytes: Uint8Array, at: number): number => (bytes[at]! << 8) | bytes[at + 1]!;

export const readUint32 = (bytes: Uint8Array, at: number): number =>
  readUint16(bytes, at) * 0x10000 + readUint16(bytes, at + 2);

export function writeUint16(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value >>> 8;
  bytes[at + 1] = value;
}

export function writeUint32(bytes: Uint8Array, at: number, value: number): void {
  writeUint16(bytes, at, value >>> 16);
  writeUint16(bytes, at + 2, value);
}

/**
 * Reads a query. Undefined: it must not be answered, since it is shorter than 12 bytes or itself a response.
 */
export function parseQuery(packet: Uint8Array): DnsQuery | undefined {
  if (packet.length < DNS_HEADER_BYTES) return undefined;
  const flags = readUint16(packet, 2);
  if (flags & DNS_FLAG.response) return undefined;
  const query: DnsQuery = {
    id: readUint16(packet, 0),
    flags,
    wellFormed: false,
    questions: readUint16(packet, 4),
    name: '',
    nameEnd: DNS_HEADER_BYTES,
    questionEnd: DNS_HEADER_BYTES,
    type: 0,
    class: 0,
    edns: undefined,
  };
  const end = readQuestions(packet, query);
  if (end === undefined) return query;
  query.wellFormed = readRecords(packet, end, query) === packet.length;
  return query;
}

function readQuestions(packet: Uint8Array, query: DnsQuery): number | undefined {
  let at = DNS_HEADER_BYTES;
  for (let i = 0; i < query.questions; i++) {
    const read = readName(packet, at);
    if (read === undefined || read.end + 4 > packet.length) return undefined;
    at = read.end + 4;
    if (i > 0) continue;
    query.name = read.name;
    query.nameEnd = read.end;
    query.questionEnd = at;
    query.type = readUint16(packet, read.end);
    query.class = readUint16(packet, read.end + 2);
  }
  return at;
}

/** Skips all records, and reads the one OPT record that the additional section may have. */
function readRecords(packet: Uint8Array, start: number, query: DnsQuery): number | undefined {
  const before = readUint16(packet, 6) + readUint16(packet, 8);
  const count = before + readUint16(packet, 10);
  let at = start;
  for (let i = 0; i < count; i++) {
    const fixed = skipName(packet, at);
    if (fixed === undefined || fixed + 10 > packet.length) return undefined;
    if (readUint16(packet, fixed) === QTYPE.OPT) {
      const misplaced = i < before || query.edns !== undefined || packet[at] !== 0;
      if (misplaced) return undefined;
      query.edns = readEdns(packet, fixed);
      if (query.edns === undefined) return undefined;
    }
    at = fixed + 10 + readUint16(packet, fixed + 8);
    if (at > packet.length) return undefined;
  }
  return at;
}

/**
 * Reads an OPT record; `fixed` is the position after its name. Undefined: its options do not fill it, as they
 * must.
 */
export function readEdns(packet: Uint8Array, fixed: number): Edns | undefined {
  const end = fixed + 10 + readUint16(packet, fixed + 8);
  if (end > packet.length) return undefined;
  let at = fixed + 10;
  while (at + 4 <= end) at += 4 + readUint16(packet, at + 2);
  if (at !== end) return undefined;
  return {
    udpBytes: readUint16(packet, fixed + 2),
    version: packet[fixed + 5]!,
    dnssecOk: (packet[fixed + 6]! & 0x80) !== 0,
  };
}

/** Changes the result code of a finished reply. */
export function setRcode(reply: Uint8Array, rcode: number): void {
  reply[3] = (reply[3]! & 0xf0) | rcode;
}

/** Returns the reply without records and marked as truncated, so that its client uses TCP. */
export function truncatedReply(reply: Uint8Array): Uint8Array {
  const nameEnd = readUint16(reply, 4) === 1 ? skipName(reply, DNS_HEADER_BYTES) : undefined;
  const empty = new Uint8Array(reply.subarray(0, nameEnd === undefined ? DNS_HEADER_BYTES : nameEnd + 4));
  empty[2]! |= DNS_FLAG.truncated >> 8;
  empty.fill(0, 6, DNS_HEADER_BYTES);
  return empty;
}

/**
 * A name of our zone within record data, as its labels before the domain. The writer compresses the domain.
 */
interface ZoneName {
  prefix: Uint8Array;
}
/** Record data in the order of writing. A name that must not be compressed is given as bytes. */
export type RdataPart = Uint8Array | ZoneName;

export interface DnsWriter {
  bytes: Uint8Array;
  at: number;
  limit: number;
  /** our domain, and its position in the message (0: not written yet) */
  domain: Uint8Array;
  domainAt: number;
}

interface WrittenRecord {
  /** position of the owner's name, to which every record points */
  ownerAt: number;
  type: number;
  ttlSeconds: number;
  parts: readonly RdataPart[];
}

/** Appends a record if it fits as a whole. Returns the position of its data, or 0. */
export function writeRecord(writer: DnsWriter, record: WrittenRecord): number {
  const start = writer.at;
  const domainAt = writer.domainAt;
  const dataAt = start + 12;
  if (dataAt > writer.limit || record.ownerAt > 0x3fff) return 0;
  const { bytes } = writer;
  writeUint16(bytes, start, 0xc000 | record.ownerAt);
  writeUint16(bytes, start + 2, record.type);
  writeUint16(bytes, start + 4, CLASS_IN);
  writeUint32(bytes, start + 6, record.ttlSeconds);
  writer.at = dataAt;
  if (!record.parts.every((part) => writePart(writer, part))) {
    writer.at = start;
    writer.domainAt = domainAt;
    return 0;
  }
  writeUint16(bytes, start + 10, writer.at - dataAt);
  return dataAt;
}

function writePart(writer: DnsWriter, part: RdataPart): boolean {
  if (part instanceof Uint8Array) return writeBytes(writer, part);
  if (!writeBytes(writer, part.prefix)) return false;
  if (writer.domainAt === 0) {
    if (writer.at <= 0x3fff) writer.domainAt = writer.at;
    return writeBytes(writer, writer.domain);
  }
  if (writer.at + 2 > writer.limit) return false;
  writeUint16(writer.bytes, writer.at, 0xc000 | writer.domainAt);
  writer.at += 2;
  return true;
}

function writeBytes(writer: DnsWriter, bytes: Uint8Array): boolean {
  if (writer.at + bytes.length > writer.limit) return false;
  writer.bytes.set(bytes, writer.at);
  writer.at += bytes.length;
  return true;
}

/**
 * Writes an OPT record of version 0 without options, with the upper bits of the result code. The caller has
 * kept OPT_BYTES free.
 */
export function writeOpt(bytes: Uint8Array, at: number, rcode: Rcode, dnssecOk: boolean): void {
  bytes.fill(0, at, at + OPT_BYTES);
  writeUint16(bytes, at + 1, QTYPE.OPT);
  writeUint16(bytes, at + 3, MAX_DNS_UDP_BYTES);
  bytes[at + 5] = rcode >>> 4;
  if (dnssecOk) bytes[at + 7] = 0x80;
}

interface Header {
  id: number;
  flags: number;
  rcode: Rcode;
  /** questions, answers, authority, additional */
  counts: readonly [number, number, number, number];
}

export function writeHeader(bytes: Uint8Array, header: Header): void {
  writeUint16(bytes, 0, header.id);
  writeUint16(bytes, 2, DNS_FLAG.response | header.flags | (header.rcode & 0x0f));
  for (let i = 0; i < 4; i++) writeUint16(bytes, 4 + 2 * i, header.counts[i]!);
}
