/** Finds free ports of the loopback address. */
import { randomInt } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer } from 'node:net';

const ADDRESS = '127.0.0.1';
const TRIES = 20;
/** Below the ports that the kernel gives to outgoing connections: one of those could take a port before its agent binds it. */
const RANGE = [10_000, 30_000] as const;

/** Finds ports that are free for both TCP and UDP. All are held until the last is found, so that they differ. */
export const freePorts = async (count: number): Promise<number[]> => {
  const held: Held[] = [];
  try {
    while (held.length < count) held.push(await holdOne());
    return held.map(({ port }) => port);
  } finally {
    await Promise.all(held.map(({ release }) => release()));
  }
};

interface Held {
  port: number;
  release(): Promise<unknown>;
}

const holdOne = async (): Promise<Held> => {
  for (let attempt = 0; attempt < TRIES; attempt += 1) {
    const port = randomInt(...RANGE);
    const server = createServer().listen(port, ADDRESS);
    const socket = createSocket('udp4');
    try {
      await once(server, 'listening');
      const bound = once(socket, 'listening');
      socket.bind(port, ADDRESS);
      await bound;
      const release = (): Promise<unknown> =>
        Promise.all([once(server.close(), 'close'), once(socket.close(), 'close')]);
      return { port, release };
    } catch {
      socket.close();
      server.close();
    }
  }
  throw new Error(`no port of ${ADDRESS} is free for both TCP and UDP`);
};
