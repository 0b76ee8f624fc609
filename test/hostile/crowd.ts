/**
 * Opens many connections from one attacker, some hundred at a time, and keeps each for as long as the victim
 * allows.
 */
import { connect, type NetConnectOpts, type Socket } from 'node:net';

export interface Crowd {
  sockets: Set<Socket>;
  /** connections that were ever open */
  stood: number;
  /** bytes that came back */
  heard: number;
  end(): void;
}

const AT_ONCE = 400;
/** The attacker's own address, since limits are per address. */
export const ATTACKER = '127.0.0.66';

/** Opens the connections. `greet` sends the first bytes on each; resolves when each was open or refused. */
export async function crowd(
  to: NetConnectOpts,
  count: number,
  greet: (socket: Socket, i: number) => void = () => {},
  reads = true,
): Promise<Crowd> {
  const sockets = new Set<Socket>();
  const made: Crowd = {
    sockets,
    stood: 0,
    heard: 0,
    end: () => {
      for (const socket of sockets) socket.destroy();
    },
  };
  let next = 0;
  const one = async (): Promise<void> => {
    while (next < count) {
      const i = next++;
      await new Promise<void>((settled) => {
        const socket = connect(to, () => {
          made.stood += 1;
          greet(socket, i);
          settled();
        });
        sockets.add(socket);
        socket.setNoDelay(true);
        socket.on('error', () => settled());
        socket.on('close', () => {
          sockets.delete(socket);
          settled();
        });
        if (reads)
          socket.on('data', (chunk) => {
            made.heard += chunk.length;
          });
      });
    }
  };
  await Promise.all(Array.from({ length: AT_ONCE }, one));
  return made;
}
