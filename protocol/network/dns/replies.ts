/**
 * The fast path of an answer: reuses whole messages that the complete path (`answer.ts`) wrote since the last
 * change of the zone. Id, flags, letter case and EDNS are the client's own. Unusual queries take the complete
 * path, so both give the same bytes.
 */
import { clearDnsClients, type DnsClient, type DnsClientCache } from './client.ts';
import type { ComposedReply, ReplyBuffer } from './compose.ts';
import {
  DNS_FLAG,
  DNS_HEADER_BYTES,
  type Edns,
  OPCODE_MASK,
  OPT_BYTES,
  QTYPE,
  RCODE,
  readEdns,
  readUint16,
  writeOpt,
  writeUint16,
} from './wire.ts';

/** Most memory for kept messages. Above it, all are forgotten. */
const MAX_KEPT_BYTES = 16 * 1024 * 1024;
/** Bytes before the messages of a question: their number and their common length. */
const COUNTS_BYTES = 3;
/**
 * Most orders of records that are kept for a question. Near and far records rotate apart, so there may be
 * many more.
 */
const MAX_ORDERS = 64;

/** Positions in the header: the low byte of the last count, and the flags. */
const ADDITIONAL_AT = 11;
const FLAGS_AT = 2;
const RECURSION_DESIRED = DNS_FLAG.recursionDesired >> 8;

/** A query with one question, at most one EDNS record of version 0, and nothing else. */
interface PlainQuery {
  hash: number;
  /** position after the name, which ends at its first zero byte */
  nameEnd: number;
  edns: Edns | undefined;
}

/**
 * Maps bytes to lower case. It leaves the lengths of labels as they are, since those are below all letters.
 */
const LOWER = Uint8Array.from({ length: 256 }, (_, byte) =>
  byte >= 0x41 && byte <= 0x5a ? byte + 0x20 : byte,
);

/**
 * Reads a plain query. Undefined: any other query. The name is not checked here; it is compared with that of
 * a kept message.
 */
export function readCacheableQuery(packet: Uint8Array): PlainQuery | undefined {
  if (packet.length < DNS_HEADER_BYTES || readUint16(packet, 2) & (DNS_FLAG.response | OPCODE_MASK))
    return undefined;
  if (readUint16(packet, 4) !== 1 || readUint16(packet, 6) !== 0 || readUint16(packet, 8) !== 0)
    return undefined;
  let hash = 0;
  let nameEnd = DNS_HEADER_BYTES;
  for (let byte = -1; byte !== 0 && nameEnd < packet.length; nameEnd++) {
    byte = LOWER[packet[nameEnd]!]!;
    hash = Math.imul(hash ^ byte, 0x01000193);
  }
  const end = nameEnd + 4;
  hash ^= readUint16(packet, nameEnd) << 8;
  const additional = readUint16(packet, 10);
  if (additional === 0) return end === packet.length ? { hash, nameEnd, edns: undefined } : undefined;
  const isOpt = additional === 1 && packet[end] === 0 && readUint16(packet, end + 1) === QTYPE.OPT;
  if (!isOpt || end + OPT_BYTES + readUint16(packet, end + 9) !== packet.length) return undefined;
  const edns = readEdns(packet, end + 1);
  return edns?.version === 0 ? { hash, nameEnd, edns } : undefined;
}

/**
 * Writes the reply if it is known and fits, and returns its length. Otherwise returns 0, and the content of
 * `out` is undefined.
 */
export function writeCachedReply(
  { kept }: DnsClientCache,
  client: DnsClient,
  packet: Uint8Array,
  query: PlainQuery,
  frame: ReplyBuffer,
) {
  const { hash, nameEnd, edns } = query;
  const at = client.replies.get(hash);
  if (at === undefined) return 0;
  const messageLength = readUint16(kept, at + 1);
  const length = messageLength + (edns === undefined ? 0 : OPT_BYTES);
  const start = at + COUNTS_BYTES + (frame.rotation % kept[at]!) * messageLength;
  // Zeros mean that this order was not kept yet.
  if (length > frame.limit || kept[start + FLAGS_AT] === 0) return 0;
  const { out } = frame;
  out.set(kept.subarray(start, start + messageLength));
  for (let i = DNS_HEADER_BYTES; i < nameEnd; i++) {
    const byte = packet[i]!;
    if (out[i] !== LOWER[byte]) return 0;
    out[i] = byte;
  }
  // Compare the type and the class.
  for (let i = nameEnd; i < nameEnd + 4; i++) if (out[i] !== packet[i]) return 0;
  out[0] = packet[0]!;
  out[1] = packet[1]!;
  out[FLAGS_AT]! |= packet[FLAGS_AT]! & RECURSION_DESIRED;
  out[FLAGS_AT + 1] =
    (packet[FLAGS_AT + 1]! & DNS_FLAG.checkingDisabled) | (frame.recursive ? DNS_FLAG.recursionAvailable : 0);
  if (edns !== undefined) {
    out[ADDITIONAL_AT]!++;
    writeOpt(out, messageLength, RCODE.NOERROR, edns.dnssecOk);
  }
  return length;
}

/** Keeps a successful reply for all clients like this one. */
export function cacheReply(
  clients: DnsClientCache,
  { replies }: DnsClient,
  { hash, nameEnd, edns }: PlainQuery,
  { out, rotation }: ReplyBuffer,
  { length, orders }: ComposedReply,
): void {
  if (orders === 0 || orders > MAX_ORDERS) return;
  const messageLength = edns === undefined ? length : length - OPT_BYTES;
  const at = placeFor(clients, replies.get(hash), orders, messageLength);
  if (at === undefined) return clearDnsClients(clients);
  // Questions with the same hash may share a place, since each message is compared before it is used.
  replies.set(hash, at);
  const start = at + COUNTS_BYTES + (rotation % orders) * messageLength;
  const message = clients.kept.subarray(start, start + messageLength);
  message.set(out.subarray(0, messageLength));
  for (let i = DNS_HEADER_BYTES; i < nameEnd; i++) message[i] = LOWER[message[i]!]!;
  message[FLAGS_AT]! &= ~RECURSION_DESIRED;
  if (edns !== undefined) message[ADDITIONAL_AT]!--;
}

/**
 * Finds the place for the messages of a question. They lie side by side, since reading scattered memory takes
 * longer than writing the message again. Undefined: there is no room left.
 */
function placeFor(clients: DnsClientCache, known: number | undefined, orders: number, length: number) {
  const { kept, keptBytes: at } = clients;
  if (known !== undefined && kept[known] === orders && readUint16(kept, known + 1) === length) return known;
  const end = at + COUNTS_BYTES + orders * length;
  if (end > MAX_KEPT_BYTES) return undefined;
  if (end > kept.length) {
    clients.kept = new Uint8Array(Math.min(MAX_KEPT_BYTES, 2 * end));
    clients.kept.set(kept);
  }
  clients.kept.fill(0, at, end);
  clients.kept[at] = orders;
  writeUint16(clients.kept, at + 1, length);
  clients.keptBytes = end;
  return at;
}
