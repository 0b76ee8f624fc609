/**
 * Checks before the start that the mesh's ports are free. If a port is taken, the error names the program
 * that uses it.
 */
import { createSocket } from 'node:dgram';
import { createServer, isIPv6 } from 'node:net';
import type { SocketAddress } from '../../../protocol/base/identity.ts';
import { type PortProtocol, portHolderText } from './port-holder.ts';

const REASONS: Readonly<Record<string, string>> = {
  EADDRNOTAVAIL: 'this host has no such address',
  EACCES: 'ports below 1024 need root',
};

/** Docker Swarm's gossip uses the same port as shoal. */
const SWARM_PORT = 7946;

/** Throws an error of one line when a port cannot be used. */
export async function assertCanListen(listen: SocketAddress): Promise<void> {
  for (const [protocol, bind] of [['tcp', bindTcp] as const, ['udp', bindUdp] as const]) {
    const code = await bind(listen);
    if (code === null) continue;
    const where = `--listen ${listen.address}:${listen.port}`;
    const why = code === 'EADDRINUSE' ? await takenBy(protocol, listen.port) : (REASONS[code] ?? code);
    throw new Error(`${where}: ${why}`);
  }
}

async function takenBy(protocol: PortProtocol, port: number): Promise<string> {
  const who = await portHolderText(protocol, port);
  const name = `${protocol.toUpperCase()} port ${port}`;
  if (who.startsWith('dockerd ') && port === SWARM_PORT)
    return `${name} is taken by Docker's Swarm mode: use another port, such as 0.0.0.0:7950, or leave the swarm with \`docker swarm leave\`, which stops its tasks on this host`;
  return `${name} is taken by ${who}: stop it, or use another port`;
}

function bindTcp({ address, port }: SocketAddress): Promise<string | null> {
  const server = createServer();
  return new Promise((done) => {
    server.once('error', (error) => done(codeOf(error)));
    server.listen({ host: address, port }, () => server.close(() => done(null)));
  });
}

function bindUdp({ address, port }: SocketAddress): Promise<string | null> {
  const socket = createSocket(isIPv6(address) ? 'udp6' : 'udp4');
  return new Promise((done) => {
    socket.once('error', (error) => {
      socket.close();
      done(codeOf(error));
    });
    socket.bind(port, address, () => socket.close(() => done(null)));
  });
}

const codeOf = (error: Error): string => ('code' in error ? String(error.code) : error.message);
