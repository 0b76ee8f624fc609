/**
 * A second TCP connection between two linked hosts, for bulk data, on the mesh's own port. The host that
 * dialled the link dials this connection too, so it passes the same NAT and firewall. Its first bytes are a
 * ticket that the listener has issued.
 */
import { connect, Server, type Socket } from 'node:net';
import type { Transport } from '@libp2p/interface';
import { remoteAddress } from './address.ts';
import type { MeshLink } from './links.ts';

export type BulkConnector =
  /** Null: no connection could be made. The socket does not read. */
  | { dial(ticket: Uint8Array): Promise<Socket | null> }
  /** `arrival` resolves to the connection that shows the ticket, unless `forget` was called before. */
  | { expect(ticket: Uint8Array): { arrival: Promise<Socket>; forget(): void } };

/** The connections that this host expects, by their first bytes in hex. */
export type PendingBulkTickets = Map<string, (socket: Socket) => void>;

export const BULK_TICKET_BYTES = 16;
export const SOCKET_OPTIONS = { noDelay: true, keepAlive: true, keepAliveInitialDelay: 15_000 };

/** The first bytes of a bulk connection. A connection of libp2p begins with a different byte. */
const MARK = Buffer.from('\0shoal bulk 1\n');
const HELLO_BYTES = MARK.length + BULK_TICKET_BYTES;
const DIAL_MS = 3_000;
/**
 * Limits for new connections that wait for their first bytes here. All others go to libp2p, which has limits
 * of its own.
 */
const HELLO_MS = 2_000;
const MAX_WAITING = 64;

const helloOf = (ticket: Uint8Array): Buffer => Buffer.concat([MARK, ticket]);

export function bulkConnector(expected: PendingBulkTickets, link: MeshLink): BulkConnector {
  if (!link.inbound) return { dial: (ticket) => dial(remoteAddress(link.connection), ticket) };
  return {
    expect(ticket) {
      const hello = helloOf(ticket).toString('hex');
      const arrival = new Promise<Socket>((resolve) => expected.set(hello, resolve));
      return { arrival, forget: () => void expected.delete(hello) };
    },
  };
}

function dial(
  { address, port }: ReturnType<typeof remoteAddress>,
  ticket: Uint8Array,
): Promise<Socket | null> {
  return new Promise((resolve) => {
    const socket = connect({ host: address, port, ...SOCKET_OPTIONS }).pause();
    const timer = setTimeout(() => socket.destroy(), DIAL_MS);
    socket.on('error', () => undefined).once('close', () => resolve(null));
    socket.write(helloOf(ticket), (error) => {
      clearTimeout(timer);
      resolve(error ? null : socket);
    });
  });
}

/**
 * Intercepts the expected bulk connections at the transport's listeners. All other connections go to libp2p.
 */
export function acceptBulkConnections(transport: Transport, expected: PendingBulkTickets): Transport {
  const createListener = transport.createListener.bind(transport);
  transport.createListener = (options) => {
    const listener = createListener(options);
    const server: unknown = Reflect.get(listener, 'server');
    if (!(server instanceof Server)) throw new Error('libp2p has changed: its listener has no server');
    sortConnections(server, expected);
    return listener;
  };
  return transport;
}

function sortConnections(server: Server, expected: PendingBulkTickets): void {
  const handlers = server.listeners('connection');
  let waiting = 0;
  const toLibp2p = (socket: Socket): void => {
    if (!server.listening || socket.destroyed) socket.destroy();
    else for (const handler of handlers) Reflect.apply(handler, server, [socket]);
  };
  server.removeAllListeners('connection').on('connection', async (socket) => {
    if (expected.size === 0 || waiting >= MAX_WAITING) return toLibp2p(socket);
    waiting += 1;
    const first = await firstBytes(socket);
    waiting -= 1;
    const hello = first.length === HELLO_BYTES ? first.toString('hex') : '';
    const take = expected.get(hello);
    if (take && expected.delete(hello)) return take(socket);
    if (first.length > 0) socket.unshift(first);
    toLibp2p(socket);
    socket.resume();
  });
}

/** Reads until the bytes are a whole hello or cannot become one, and pauses the socket. */
function firstBytes(socket: Socket): Promise<Buffer> {
  return new Promise((resolve) => {
    let first = Buffer.alloc(0);
    const done = (): void => {
      clearTimeout(timer);
      socket.pause().off('data', add).off('close', done);
      resolve(first);
    };
    const add = (bytes: Buffer): void => {
      first = Buffer.concat([first, bytes]);
      if (first[0] !== MARK[0] || first.length >= HELLO_BYTES) done();
    };
    const timer = setTimeout(done, HELLO_MS);
    socket.on('error', () => undefined);
    socket.on('data', add).once('close', done);
  });
}
