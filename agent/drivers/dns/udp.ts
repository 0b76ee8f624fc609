/** A UDP socket of the DNS server. */
import { createSocket, type Socket } from 'node:dgram';
import { isIPv4 } from 'node:net';
import type { DatagramBatcher, DatagramHandler } from './batch.ts';
import type { DnsAddress } from './messages.ts';
import type { DnsResponder } from './respond.ts';

/** Most answers in the send queue. Further answers are dropped. */
const MAX_QUEUED = 1_024;

/**
 * Opens the socket, or rejects with the system's error. With `batch` (IPv4 only), each received datagram also
 * drains the socket's other waiting datagrams.
 */
export async function listenDnsUdp(
  { address, port }: DnsAddress,
  respond: DnsResponder,
  batch?: DatagramBatcher,
): Promise<Socket> {
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const family = isIPv4(address) ? 4 : 6;
  const descriptor = family === 4 ? batch?.open({ address, port }) : undefined;
  const socket = createSocket({
    type: `udp${family}`,
    // Return the address unchanged: this saves a look-up and a turn of the loop for every answer.
    lookup: (host, _options, found) => found(null, host, family),
  });
  socket.once('error', reject);
  socket.bind(descriptor === undefined ? { address, port, exclusive: true } : { fd: descriptor }, resolve);
  await promise.catch((error: unknown) => {
    socket.close();
    throw error;
  });
  if (descriptor !== undefined) batch?.keep(descriptor);
  // Ignore errors caused by single clients that are gone or unreachable.
  socket.removeAllListeners('error').on('error', () => {});
  const send = createSend(socket);
  const take: DatagramHandler = (packet, from, sendAlong) => {
    if (from.port === 0) return;
    respond(packet, 'udp', from.address, (reply) => !sendAlong?.(reply) && send(reply, from));
  };
  socket.on('message', (packet, from) => {
    take(packet, from);
    if (descriptor !== undefined) batch?.exchange(descriptor, take);
  });
  return socket;
}

/**
 * Makes the function that sends replies. It returns true while the kernel has not taken the reply, which must
 * not change until then.
 */
function createSend(socket: Socket): (reply: Uint8Array, to: DnsAddress) => boolean {
  let queued = 0;
  return (reply, to) => {
    try {
      if (queued > 0) queued = socket.getSendQueueCount();
      if (queued >= MAX_QUEUED) return false;
      // Copy a reply only if it queues behind other replies. The kernel takes nearly all replies at once.
      const isFirst = queued === 0;
      // Send without a callback, which would cost a turn of the event loop.
      socket.send(isFirst ? reply : Buffer.from(reply), to.port, to.address);
      queued = socket.getSendQueueCount();
      return isFirst && queued > 0;
    } catch {
      // The socket was closed while an upstream was asked.
      return false;
    }
  };
}
