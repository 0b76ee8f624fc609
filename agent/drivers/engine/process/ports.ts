import { createSocket } from 'node:dgram';
import { createServer } from 'node:net';
import type { PortPlan } from '../../../../protocol/base/engine.ts';
import { portHolderText } from '../../../base/system/port-holder.ts';

type Protocol = PortPlan['protocol'];

/**
 * Published ports of this engine's containers. They are listed here because a process may take a while until
 * it listens.
 */
export interface PortAllocator {
  /** replaces each 0 by a free number; throws one line if a number is taken */
  take(ports: PortPlan[]): Promise<PortPlan[]>;
  reserve(ports: PortPlan[]): void;
  release(ports: PortPlan[]): void;
}

/** Attempts to get a free port: a port that the kernel offers may already be reserved here. */
const TRIES = 20;

export function createPortAllocator(): PortAllocator {
  const taken = new Set<string>();
  const key = ({ protocol, published }: PortPlan) => `${published}/${protocol}`;

  async function takeOne(port: PortPlan): Promise<PortPlan> {
    for (let attempt = 0; attempt < TRIES; attempt += 1) {
      const published = await tryBind(port.protocol, port.published);
      const chosen = { ...port, published: published ?? port.published };
      if (published !== null && !taken.has(key(chosen))) {
        taken.add(key(chosen));
        return chosen;
      }
      if (port.published !== 0) break;
    }
    if (port.published === 0) throw new Error(`no free ${port.protocol} port is left on this host`);
    const isInBook = taken.has(key(port));
    const holder = isInBook ? 'another container' : await portHolderText(port.protocol, port.published);
    throw new Error(`port ${key(port)} is taken by ${holder}`);
  }

  async function take(ports: PortPlan[]): Promise<PortPlan[]> {
    const chosen: PortPlan[] = [];
    try {
      for (const port of ports) chosen.push(await takeOne(port));
      return chosen;
    } catch (err) {
      release(chosen);
      throw err;
    }
  }

  function release(ports: PortPlan[]): void {
    for (const port of ports) taken.delete(key(port));
  }

  function reserve(ports: PortPlan[]): void {
    for (const port of ports) taken.add(key(port));
  }

  return { take, reserve, release };
}

/** Tries to use the port for a moment, 0 for any. Returns its number, or null if it is in use. */
function tryBind(protocol: Protocol, port: number): Promise<number | null> {
  return protocol === 'tcp' ? tryTcp(port) : tryUdp(port);
}

function tryTcp(port: number): Promise<number | null> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => resolve(null));
    server.listen({ port, host: '0.0.0.0', exclusive: true }, () => {
      const address = server.address();
      server.close(() => resolve(typeof address === 'object' && address ? address.port : null));
    });
  });
}

function tryUdp(port: number): Promise<number | null> {
  return new Promise((resolve) => {
    const socket = createSocket('udp4');
    socket.once('error', () => {
      socket.close();
      resolve(null);
    });
    socket.bind({ port, address: '0.0.0.0', exclusive: true }, () => {
      const { port: bound } = socket.address();
      socket.close(() => resolve(bound));
    });
  });
}
