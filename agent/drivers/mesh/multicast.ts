/**
 * Sends and receives multicast announcements among the agents on this host's network. Does nothing if
 * multicast does not work.
 */
import { createSocket, type Socket } from 'node:dgram';
import { type TokenBucket, takeTokens } from '../../../protocol/base/budget.ts';

/**
 * A multicast address for private use (RFC 2365). The port belongs to no single agent, so agents that share a
 * kernel can share it.
 */
export const DISCOVERY_MULTICAST_IP = { address: '239.255.79.46', port: 7947 };
/** Rate limit for received announcements, since non-members may send any number. */
const HEARD = { perSecond: 20, atOnce: 100 };
const MAX_BYTES = 24 * 1024;
/** Routers do not pass the announcements on. */
const HOPS = 1;

export interface DiscoverySocket {
  say(bytes: Uint8Array): void;
  close(): Promise<void>;
}

/**
 * Opens the socket. `own` returns this host's present address, which selects the network and may change while
 * the agent runs.
 */
export function openDiscoverySocket(
  own: () => string,
  heard: (bytes: Uint8Array, address: string) => void,
  log: (line: string) => void,
): DiscoverySocket {
  const socket = createSocket({ type: 'udp4', reuseAddr: true });
  const budgets = new Map<string, TokenBucket>();
  let joined = '';
  let isOpen = false;
  let complaint = '';
  const complain = (error: NodeJS.ErrnoException): void => {
    if (error.code === complaint) return;
    complaint = error.code ?? error.name;
    log(
      `multicast does not work (${complaint}): if all hosts on this network change their addresses, they need --seed NAME to find each other`,
    );
  };
  const join = (): void => {
    const address = own();
    if (!isOpen || address === joined) return;
    try {
      joinOn(socket, address);
      joined = address;
    } catch (error) {
      complain(error as NodeJS.ErrnoException);
    }
  };
  socket.on('error', complain);
  socket.on('message', (bytes, { address }) => {
    if (bytes.length <= MAX_BYTES && takeTokens(budgets, 'heard', 1, performance.now(), HEARD))
      heard(bytes, address);
  });
  socket.bind(DISCOVERY_MULTICAST_IP.port, () => {
    isOpen = true;
    join();
  });
  return {
    say: (bytes) => {
      join();
      if (joined !== '')
        socket.send(
          bytes,
          DISCOVERY_MULTICAST_IP.port,
          DISCOVERY_MULTICAST_IP.address,
          (error) => error && complain(error),
        );
    },
    close: () => new Promise((resolve) => socket.close(() => resolve())),
  };
}

function joinOn(socket: Socket, address: string): void {
  try {
    socket.addMembership(DISCOVERY_MULTICAST_IP.address, address);
  } catch (error) {
    // The socket has already joined through another address of the same network card.
    if ((error as NodeJS.ErrnoException).code !== 'EADDRINUSE') throw error;
  }
  socket.setMulticastInterface(address);
  socket.setMulticastTTL(HOPS);
}
