/** Sends one question to one upstream. Resolves to undefined when no answer comes in time. */
import { randomInt } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { connect, isIPv6 } from 'node:net';
import { DNS_HEADER_BYTES, RCODE, readUint16 } from '../../../protocol/network/dns/wire.ts';
import { createDnsDeframer, frameDnsMessage } from './framing.ts';
import type { DnsAddress } from './messages.ts';

const RESPONSE_BIT = 0x80;
const ONE_QUESTION = Buffer.from('000100000000', 'hex');

/** A query, and its question: name, type and class as sent over the wire. */
export interface OutgoingDnsQuery {
  packet: Buffer;
  question: Buffer;
}

/**
 * Makes a query with a random id, which a forger has to guess together with the random source port (RFC
 * 5452). `flags` are the client's flags that also go upstream; `opt` describes EDNS and is empty for servers
 * without EDNS.
 */
export function buildDnsQuery(question: Buffer, flags: number, opt: Uint8Array): OutgoingDnsQuery {
  const head = Buffer.alloc(4);
  head.writeUInt16BE(randomInt(0x10000));
  head.writeUInt16BE(flags, 2);
  const additional = Buffer.of(0, opt.length > 0 ? 1 : 0);
  return { packet: Buffer.concat([head, ONE_QUESTION, additional, question, opt]), question };
}

/**
 * True if the reply has the id and question of the query. Other replies are late or forged; some servers
 * leave the question out of errors.
 */
function answers({ packet, question }: OutgoingDnsQuery, reply: Buffer): boolean {
  if (reply.length < DNS_HEADER_BYTES || (reply[2]! & RESPONSE_BIT) === 0) return false;
  if (reply.readUInt16BE(0) !== packet.readUInt16BE(0)) return false;
  const questions = readUint16(reply, 4);
  if (questions !== 1) return questions === 0 && rcodeOf(reply) !== RCODE.NOERROR;
  const theirs = reply.subarray(DNS_HEADER_BYTES, DNS_HEADER_BYTES + question.length);
  return lowerCased(theirs) === lowerCased(question);
}

const lowerCased = (bytes: Buffer): string => bytes.toString('latin1').toLowerCase();

export const rcodeOf = (reply: Uint8Array): number => reply[3]! & 0x0f;
export const isDnsTruncated = (reply: Uint8Array): boolean => (reply[2]! & 0x02) !== 0;

export function askDnsOverUdp(
  asked: OutgoingDnsQuery,
  upstream: DnsAddress,
  timeoutMs: number,
): Promise<Buffer | undefined> {
  const { promise, resolve } = Promise.withResolvers<Buffer | undefined>();
  // Use a new socket for each question: that gives it a random port, and shows a refusal by ICMP at once.
  const socket = createSocket({
    type: isIPv6(upstream.address) ? 'udp6' : 'udp4',
    lookup: (host, _options, found) => found(null, host, isIPv6(host) ? 6 : 4),
  });
  const timer = setTimeout(() => resolve(undefined), timeoutMs);
  socket.on('error', () => resolve(undefined));
  socket.on('message', (reply) => answers(asked, reply) && resolve(reply));
  // Send without a callback for connect, so that a failed connect is an 'error' event too.
  socket.once('connect', () => socket.send(asked.packet, (error) => error && resolve(undefined)));
  socket.connect(upstream.port, upstream.address);
  return promise.finally(() => {
    clearTimeout(timer);
    socket.close();
  });
}

export function askDnsOverTcp(
  asked: OutgoingDnsQuery,
  upstream: DnsAddress,
  timeoutMs: number,
): Promise<Buffer | undefined> {
  const { promise, resolve } = Promise.withResolvers<Buffer | undefined>();
  const socket = connect(upstream.port, upstream.address, () => socket.write(frameDnsMessage(asked.packet)));
  const take = createDnsDeframer((reply) => answers(asked, reply) && resolve(Buffer.from(reply)));
  const timer = setTimeout(() => resolve(undefined), timeoutMs);
  socket.on('data', (chunk: Buffer) => take(chunk) || resolve(undefined));
  socket.on('error', () => resolve(undefined));
  socket.on('close', () => resolve(undefined));
  return promise.finally(() => {
    clearTimeout(timer);
    socket.destroy();
  });
}
