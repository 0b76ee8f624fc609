/**
 * An upstream's reply, without the parts that belong to its client, so that it can be kept and sent to
 * others. Nothing here throws; a reply that cannot be read gives undefined.
 */
import { skipName } from './name.ts';
import {
  DNS_FLAG,
  OPT_BYTES,
  QTYPE,
  RCODE,
  readUint16,
  readUint32,
  setRcode,
  writeUint16,
  writeUint32,
} from './wire.ts';

const SOA = 6;
/** Bytes from a record's time to live to its data. The last two are the length of the data. */
export const TTL_TO_RDATA = 6;
/**
 * Longest time to cache an upstream answer, since names move. "No such name" is cached for less (RFC 2308).
 */
const MAX_KEPT_SECONDS = 3_600;
const MAX_NONE_KEPT_SECONDS = 300;

export interface UpstreamAnswer {
  rcode: number;
  /** records in the answer and authority sections; the additional section is left out */
  counts: readonly [answers: number, authorities: number];
  /** bytes of these sections as they followed the question, since their names may point to its name */
  records: Uint8Array;
  /** positions of the times to live in `records` */
  ttlsAt: readonly number[];
  /** how long it may be reused; 0: not at all */
  keepSeconds: number;
}

/**
 * Reads a complete reply with the right id and question. `questionEnd` is the position after that question.
 */
export function readUpstreamAnswer(reply: Uint8Array, questionEnd: number): UpstreamAnswer | undefined {
  const rcode = reply[3]! & 0x0f;
  // Some errors come without their question and without records.
  const hasQuestion = readUint16(reply, 4) === 1;
  const counts = [6, 8].map((at) => (hasQuestion ? readUint16(reply, at) : 0)) as [number, number];
  const start = hasQuestion ? questionEnd : reply.length;
  const read = readRecords(reply, start, ...counts);
  if (read === undefined || (hasQuestion && hasExtendedError(reply, read.end))) return undefined;
  const isNone = rcode === RCODE.NXDOMAIN || counts[0] === 0;
  const isSure = rcode === RCODE.NXDOMAIN || rcode === RCODE.NOERROR;
  const isKept = isSure && (!isNone || read.hasSoa);
  const keepSeconds = Math.min(read.lowestTtl, isNone ? MAX_NONE_KEPT_SECONDS : MAX_KEPT_SECONDS);
  return {
    rcode,
    counts,
    records: new Uint8Array(reply.subarray(start, read.end)),
    ttlsAt: read.ttlsAt,
    keepSeconds: isKept ? keepSeconds : 0,
  };
}

/** Reads the records. Undefined: they do not lie within the packet. */
function readRecords(packet: Uint8Array, start: number, answers: number, authorities: number) {
  const read = { end: start, ttlsAt: [] as number[], lowestTtl: Number.POSITIVE_INFINITY, hasSoa: false };
  for (let i = 0; i < answers + authorities; i++) {
    const fixed = skipName(packet, read.end);
    if (fixed === undefined || fixed + 10 > packet.length) return undefined;
    read.end = fixed + 10 + readUint16(packet, fixed + 8);
    if (read.end > packet.length) return undefined;
    read.ttlsAt.push(fixed + 4 - start);
    read.lowestTtl = Math.min(read.lowestTtl, readTtl(packet, fixed + 4));
    // The last number of an SOA limits how long a missing name may be remembered.
    const isSoa = i >= answers && readUint16(packet, fixed) === SOA && read.end - fixed >= 14;
    if (isSoa) read.lowestTtl = Math.min(read.lowestTtl, readTtl(packet, read.end - 4));
    read.hasSoa ||= isSoa;
  }
  return read;
}

/** Reads a time to live. A set top bit means zero (RFC 2181 8). */
function readTtl(packet: Uint8Array, at: number): number {
  const seconds = readUint32(packet, at);
  return seconds >= 2 ** 31 ? 0 : seconds;
}

/**
 * True for result codes above 15: their upper bits are in the OPT record, so the reply only looks like a
 * success.
 */
function hasExtendedError(packet: Uint8Array, start: number): boolean {
  for (let i = 0, at = start; i < readUint16(packet, 10); i++) {
    const fixed = skipName(packet, at);
    if (fixed === undefined || fixed + 10 > packet.length) return false;
    if (readUint16(packet, fixed) === QTYPE.OPT) return packet[fixed + 4] !== 0;
    at = fixed + 10 + readUint16(packet, fixed + 8);
  }
  return false;
}

/**
 * Returns the position after the question of a refusal that `answerDnsQuery` has prepared. Only an OPT record
 * can follow it.
 */
export const questionEndOffset = (refusal: Uint8Array): number =>
  refusal.length - (hasOpt(refusal) ? OPT_BYTES : 0);

const hasOpt = (refusal: Uint8Array): boolean => readUint16(refusal, 10) === 1;

/**
 * Builds the reply for a client from an upstream answer and the `refusal` that `answerDnsQuery` prepared.
 * `ageSeconds` reduces the times to live, to one second at least. A reply over `limit` bytes keeps the whole
 * records that fit, and is marked as truncated (rule N29).
 */
export function upstreamReply(
  finding: UpstreamAnswer,
  refusal: Uint8Array,
  ageSeconds: number,
  limit: number,
): Uint8Array {
  const questionEnd = questionEndOffset(refusal);
  const room = limit - refusal.length;
  const isWhole = finding.records.length <= room;
  const { records, counts, ttlsAt } = isWhole ? finding : cutTo(finding, room);
  const reply = new Uint8Array(refusal.length + records.length);
  reply.set(refusal.subarray(0, questionEnd));
  reply.set(records, questionEnd);
  reply.set(refusal.subarray(questionEnd), questionEnd + records.length);
  setRcode(reply, finding.rcode);
  if (!isWhole) reply[2]! |= DNS_FLAG.truncated >> 8;
  writeUint16(reply, 6, counts[0]);
  writeUint16(reply, 8, counts[1]);
  if (ageSeconds > 0)
    for (const at of ttlsAt) {
      const ttlAt = questionEnd + at;
      writeUint32(
        reply,
        ttlAt,
        Math.max(1, Math.min(readTtl(reply, ttlAt), finding.keepSeconds) - ageSeconds),
      );
    }
  return reply;
}

/**
 * Keeps the first records that fit into `room` bytes. They stay readable, since compressed names only point
 * backwards.
 */
function cutTo(finding: UpstreamAnswer, room: number): UpstreamAnswer {
  const endOf = (ttlAt: number): number => ttlAt + TTL_TO_RDATA + readUint16(finding.records, ttlAt + 4);
  const ttlsAt = finding.ttlsAt.filter((at) => endOf(at) <= room);
  const last = ttlsAt.at(-1);
  const records = finding.records.subarray(0, last === undefined ? 0 : endOf(last));
  const answers = Math.min(finding.counts[0], ttlsAt.length);
  return { ...finding, records, ttlsAt, counts: [answers, ttlsAt.length - answers] };
}

/** Reason codes for a missing answer (RFC 8914). */
export const EXTENDED_DNS_ERROR = { other: 0, noReachableAuthority: 22 } as const;
const EXTENDED_ERROR_OPTION = 15;
const EXTENDED_ERROR_BYTES = 6;

/** Turns the refusal into SERVFAIL, with the reason for clients that support EDNS. */
export function servfailReply(refusal: Uint8Array, reason: number): Uint8Array {
  const reply = new Uint8Array(refusal.length + (hasOpt(refusal) ? EXTENDED_ERROR_BYTES : 0));
  reply.set(refusal);
  setRcode(reply, RCODE.SERVFAIL);
  if (!hasOpt(refusal)) return reply;
  writeUint16(reply, refusal.length - 2, EXTENDED_ERROR_BYTES);
  writeUint16(reply, refusal.length, EXTENDED_ERROR_OPTION);
  writeUint16(reply, refusal.length + 2, 2);
  writeUint16(reply, refusal.length + 4, reason);
  return reply;
}
