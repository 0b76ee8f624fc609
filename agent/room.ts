/**
 * Enforces a listener's connection limit by closing idle connections. The address with the most connections loses
 * its oldest. If new connections were refused instead, one attacker could lock out all clients.
 */
import type { Server, Socket } from 'node:net';

export interface RoomLimits {
  /** most connections of all clients together */
  most: number;
  /** most connections of one address; all clients of a unix socket count as one address */
  mostOfOne: number;
}

export interface Room {
  /** Marks this connection as busy, which protects it from eviction, until the returned function is called. */
  occupy(socket: Socket): () => void;
}

/** Limits open connections to `most`. Busy connections are never closed, even above the limit. */
export function keepRoom(server: Server, { most, mostOfOne }: RoomLimits): Room {
  // Each set is in order of arrival.
  const askers = new Map<string, Set<Socket>>();
  const occupied = new Map<Socket, number>();
  let total = 0;

  const leave = (asker: string, socket: Socket): void => {
    const own = askers.get(asker);
    if (!own?.delete(socket)) return;
    total -= 1;
    if (own.size === 0) askers.delete(asker);
  };
  const yieldOne = (asker: string, newcomer: Socket): void => {
    for (const socket of askers.get(asker) ?? []) {
      if (occupied.has(socket) && socket !== newcomer) continue;
      leave(asker, socket);
      socket.destroy();
      return;
    }
  };
  server.on('connection', (socket) => {
    const asker = socket.remoteAddress ?? '';
    const own = askers.get(asker) ?? new Set();
    askers.set(asker, own.add(socket));
    total += 1;
    socket.once('close', () => {
      leave(asker, socket);
      occupied.delete(socket);
    });
    if (own.size > mostOfOne) yieldOne(asker, socket);
    else if (total > most) yieldOne(largest(askers), socket);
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

function largest(askers: ReadonlyMap<string, ReadonlySet<Socket>>): string {
  let found = '';
  for (const [asker, own] of askers) if (own.size > (askers.get(found)?.size ?? 0)) found = asker;
  return found;
}
