/**
 * Enforces a listener's connection limit by closing idle connections. The address with the most connections
 * loses its oldest. If new connections were refused instead, one attacker could lock out all clients.
 */
import type { Server, Socket } from 'node:net';

export interface ConnectionLimits {
  /** most connections of all clients together */
  most: number;
  /** most connections of one address; all clients of a unix socket count as one address */
  mostOfOne: number;
}

export interface ConnectionLimiter {
  /**
   * Marks this connection as busy, which protects it from eviction, until the returned function is called.
   */
  occupy(socket: Socket): () => void;
}

/** Limits open connections to `most`. Busy connections are never closed, even above the limit. */
export function limitConnections(server: Server, { most, mostOfOne }: ConnectionLimits): ConnectionLimiter {
  // Each set is in order of arrival.
  const clients = new Map<string, Set<Socket>>();
  const occupied = new Map<Socket, number>();
  let total = 0;

  const leave = (client: string, socket: Socket): void => {
    const own = clients.get(client);
    if (!own?.delete(socket)) return;
    total -= 1;
    if (own.size === 0) clients.delete(client);
  };
  const yieldOne = (client: string, newcomer: Socket): void => {
    for (const socket of clients.get(client) ?? []) {
      if (occupied.has(socket) && socket !== newcomer) continue;
      leave(client, socket);
      socket.destroy();
      return;
    }
  };
  server.on('connection', (socket) => {
    const client = socket.remoteAddress ?? '';
    const own = clients.get(client) ?? new Set();
    clients.set(client, own.add(socket));
    total += 1;
    socket.once('close', () => {
      leave(client, socket);
      occupied.delete(socket);
    });
    if (own.size > mostOfOne) yieldOne(client, socket);
    else if (total > most) yieldOne(largest(clients), socket);
  });
  return {
    occupy(socket) {
      occupied.set(socket, (occupied.get(socket) ?? 0) + 1);
      return () => {
        const left = (occupied.get(socket) ?? 0) - 1;
        if (left > 0) occupied.set(socket, left);
        else occupied.delete(socket);
      };
    },
  };
}

function largest(clients: ReadonlyMap<string, ReadonlySet<Socket>>): string {
  let found = '';
  for (const [client, own] of clients) if (own.size > (clients.get(found)?.size ?? 0)) found = client;
  return found;
}
