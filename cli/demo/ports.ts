/** Finds free ports of the loopback address, and reserves them until this process ends. */
import { randomInt } from 'node:crypto';
import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { createServer } from 'node:net';

const ADDRESS = '127.0.0.1';
const TRIES = 20;
/**
 * Below the ports that the kernel gives to outgoing connections: one of those could take a port before its
 * agent binds it.
 */
const FIRST_PORT = 20_000;
const RANGE_SIZE = 5_000;

/** Finds ports that are free for both TCP and UDP, and that no other running caller has got. */
export const freePorts = async (count: number): Promise<number[]> => {
  const ports: number[] = [];
  while (ports.length < count) ports.push(await reserveOne());
  return ports;
};

/**
 * A port looks free until its agent has started, so the reservation is a second socket, above the range.
 * The kernel gives that to one caller only, and takes it back however the process ends.
 */
const reserveOne = async (): Promise<number> => {
  for (let attempt = 0; attempt < TRIES; attempt += 1) {
    const port = FIRST_PORT + randomInt(RANGE_SIZE);
    const reservation = await bindUdp(port + RANGE_SIZE);
    if (!reservation) continue;
    reservation.unref();
    if (await isFree(port)) return port;
    reservation.close();
  }
  throw new Error(`no port of ${ADDRESS} is free for both TCP and UDP`);
};

const isFree = async (port: number): Promise<boolean> => {
  const socket = await bindUdp(port);
  if (!socket) return false;
  const server = createServer().listen(port, ADDRESS);
  try {
    await once(server, 'listening');
    return true;
  } catch {
    return false;
  } finally {
    await Promise.all([once(server.close(), 'close'), once(socket.close(), 'close')]);
  }
};

/** Returns null if the port is taken. */
const bindUdp = async (port: number): Promise<Socket | null> => {
  const socket = createSocket('udp4');
  try {
    const bound = once(socket, 'listening');
    socket.bind(port, ADDRESS);
    await bound;
    return socket;
  } catch {
    socket.close();
    return null;
  }
};
