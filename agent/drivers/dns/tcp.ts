/**
 * A TCP listener of the DNS server (RFC 7766): many questions on a connection, answers in any order, idle
 * connections are closed.
 */
import { createServer, type Server, type Socket } from 'node:net';
import { limitConnections } from '../../base/system/connection-limit.ts';
import { createDnsDeframer, frameDnsMessage } from './framing.ts';
import type { DnsAddress } from './messages.ts';
import type { DnsResponder } from './respond.ts';

/** Connection limits. At the limit, the client with the most connections loses its oldest connection. */
const LIMITS = { most: 256, mostOfOne: 64 };
const IDLE_MS = 10_000;
/**
 * Most bytes of answers that one client has not read. Above this, the client's queries are neither read nor
 * answered.
 */
const MAX_UNREAD_BYTES = 64 * 1024;
/** Longest query, far above any real query. */
const MAX_QUESTION_BYTES = 4 * 1024;

/** Opens the listener. Rejects with the system's error. */
export async function listenDnsTcp({ address, port }: DnsAddress, respond: DnsResponder): Promise<Server> {
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const server = createServer((socket) => serve(socket, respond));
  limitConnections(server, LIMITS);
  server.once('error', reject);
  server.listen({ host: address, port, exclusive: true }, resolve);
  await promise;
  // A failed accept, as when file descriptors run out, must not end the thread.
  server.removeAllListeners('error').on('error', () => {});
  return server;
}

function serve(socket: Socket, respond: DnsResponder): void {
  const client = socket.remoteAddress;
  if (client === undefined) {
    socket.destroy();
    return;
  }
  const isFull = (): boolean => socket.writableLength > MAX_UNREAD_BYTES;
  const send = (reply: Uint8Array): boolean => {
    if (socket.writable) socket.write(frameDnsMessage(reply));
    return false;
  };
  const take = createDnsDeframer((message) => respond(message, 'tcp', client, send), {
    longest: MAX_QUESTION_BYTES,
    isFull,
  });
  const read = (chunk: Buffer): void => {
    // Send all answers to one chunk in one write.
    socket.cork();
    if (!take(chunk)) socket.destroy();
    socket.uncork();
    if (isFull()) socket.pause();
    else socket.resume();
  };
  socket.setNoDelay(true);
  socket.setTimeout(IDLE_MS, () => socket.destroy());
  socket.on('error', () => socket.destroy());
  socket.on('drain', () => read(Buffer.alloc(0)));
  socket.on('data', read);
}
