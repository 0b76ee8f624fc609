/** A server for one check and its client, which send some packets of full size there and back. */
import { connect, createServer, type Socket } from 'node:net';
import { MTU_CHECK_PORTS } from '../../base/system/link-names.ts';

/** Enough for many packets of any usual size. */
const BYTES = 32 * 1024;
const MAX_GUESTS = 100;

export interface EchoServer {
  port: number;
  close(): void;
}

/** Listens at this address only, on the first free of the ports that host firewalls are told to open. */
export async function openEchoServer(address: string, port = MTU_CHECK_PORTS.first): Promise<EchoServer> {
  const guests = new Set<Socket>();
  const server = createServer((guest) => {
    guests.add(guest);
    guest.on('close', () => guests.delete(guest)).on('error', () => guest.destroy());
    guest.pipe(guest);
  });
  server.maxConnections = MAX_GUESTS;
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  // This also handles errors of later connections.
  server.on('error', reject).listen(port, address, resolve);
  try {
    await promise;
  } catch (error) {
    const isTaken = error instanceof Error && 'code' in error && error.code === 'EADDRINUSE';
    if (isTaken && port < MTU_CHECK_PORTS.last) return openEchoServer(address, port + 1);
    throw error;
  }
  return {
    port,
    close: () => {
      server.close();
      for (const guest of guests) guest.destroy();
    },
  };
}

/**
 * The result. `silent`: the connection opened, but not even one byte came back. `lost`: only large packets
 * did not get through.
 */
export type LargePacketResult = { micros: number } | { fault: 'closed' | 'silent' | 'lost' };

export function probeLargePackets(
  address: string,
  port: number,
  timeoutMs: number,
): Promise<LargePacketResult> {
  const { promise, resolve } = Promise.withResolvers<LargePacketResult>();
  const started = performance.now();
  let micros: number | null = null;
  let back = 0;
  const socket = connect({ host: address, port });
  const end = (): void => {
    clearTimeout(timer);
    socket.destroy();
    if (micros === null) resolve({ fault: 'closed' });
    else resolve(back > BYTES ? { micros } : { fault: back === 0 ? 'silent' : 'lost' });
  };
  // On a busy host the answer may wait unread when the timer fires.
  const timer = setTimeout(() => setImmediate(end), timeoutMs);
  socket.on('error', end).on('close', end);
  socket.on('connect', () => {
    micros = Math.round((performance.now() - started) * 1000);
    socket.write(Buffer.alloc(1));
  });
  socket.on('data', (bytes) => {
    if (back === 0) {
      timer.refresh();
      socket.write(Buffer.alloc(BYTES));
    }
    back += bytes.length;
    if (back > BYTES) end();
  });
  return promise;
}
