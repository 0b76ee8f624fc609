/**
 * Sends TCP keepalive probes to clients, in the name of their servers. A client answers with an ACK, and if
 * its server is gone, it gets a reset for that, from this host's firewall or from the server's rebooted host.
 * A living connection takes no harm (rule L11).
 *
 * Ending the clients' sockets directly would need SYS_ADMIN, which an agent in a container lacks, and an
 * option that many kernels lack.
 */
import { randomInt } from 'node:crypto';
import { setImmediate as yieldToOthers } from 'node:timers/promises';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import type { FlowTuple } from './conntrack.ts';
import { AF_INET, openRawSocket } from './raw-socket.ts';

/**
 * Matches the probes in nftables. They must pass connection tracking by, which would take them for new
 * connections and change their ports.
 */
export const MATCH_KEEPALIVE_PROBE = 'tcp flags == ack tcp ackseq 0 tcp window 0';

const [IPPROTO_TCP, IPPROTO_RAW, ACK, HEADER_BYTES] = [6, 255, 0x10, 20];
/** The socket's buffer takes this many probes at once. */
const AT_ONCE = 64;

/**
 * `clients`: connections as their clients have opened them. Rejects with one line if this host allows no
 * probes.
 */
export async function sendKeepaliveProbes(clients: readonly FlowTuple[]): Promise<void> {
  const socket = await openRawSocket('raw socket', AF_INET, IPPROTO_RAW);
  for (const [at, client] of clients.entries()) {
    if (at % AT_ONCE === 0) await yieldToOthers();
    const to = Buffer.from([AF_INET, 0, 0, 0, ...bytesOf(client.source), ...new Uint8Array(8)]);
    // A client may be gone, and its route with it.
    tryOr(undefined, () => socket.send(probeOf(client), to));
  }
  socket.close();
}

const bytesOf = (address: string): number[] => address.split('.').map(Number);

/**
 * The sequence number lies outside the client's window, which makes it answer. The kernel fills in the IP
 * header's length and checksum.
 */
function probeOf({ source, sourcePort, destination, destinationPort }: FlowTuple): Buffer {
  const addresses = [...bytesOf(destination), ...bytesOf(source)];
  const tcp = Buffer.alloc(HEADER_BYTES);
  tcp.writeUInt16BE(destinationPort);
  tcp.writeUInt16BE(sourcePort, 2);
  tcp.writeUInt32BE(randomInt(2 ** 32), 4);
  tcp.set([(HEADER_BYTES / 4) << 4, ACK], 12);
  tcp.writeUInt16BE(checksumOf(Buffer.from([...addresses, 0, IPPROTO_TCP, 0, HEADER_BYTES, ...tcp])), 16);
  return Buffer.from([0x45, 0, 0, 0, 0, 0, 0, 0, 64, IPPROTO_TCP, 0, 0, ...addresses, ...tcp]);
}

/** RFC 1071. */
function checksumOf(bytes: Buffer): number {
  let sum = 0;
  for (let at = 0; at < bytes.length; at += 2) sum += bytes.readUInt16BE(at);
  while (sum > 0xffff) sum = (sum & 0xffff) + (sum >>> 16);
  return ~sum & 0xffff;
}
