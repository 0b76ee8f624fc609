/**
 * Binds the ports that this host publishes for tasks on any host (rule E1). So our rules never take
 * connections away from another program, and no program can begin to listen there later. Port 53 cannot
 * be bound, so it is given up once another program listens there.
 */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer } from 'node:net';
import type { IngressPort } from '../../../protocol/network/overlay/ingress-ports.ts';
import { portHolderText } from '../../base/system/port-holder.ts';
import { blocksDnsPort, DNS_PORT, isDnsPortFree } from './dns-port.ts';

type Port = Pick<IngressPort, 'protocol' | 'port'>;

/** Each port takes a file descriptor, and a member could ask for all there are. */
export const MAX_RESERVED_PORTS = 1_000;

export interface PortReservations {
  /** binds these ports and gives up all others; returns the names of those that this agent has */
  hold(wanted: readonly Port[]): Promise<Set<string>>;
  /** one line for each port that another program has */
  faults(): string[];
  close(): void;
}

export const portWithProtocol = ({ protocol, port }: Port): string => `${port}/${protocol}`;

/** `containerWith`: names the container of this host that has a port, if one has it. */
export function openPortReservations(
  warn: (line: string) => void,
  containerWith: (port: Port) => Promise<string | null>,
): PortReservations {
  const held = new Map<string, () => void>();
  const faults = new Map<string, string>();
  const take = async (port: Port): Promise<void> => {
    const name = portWithProtocol(port);
    try {
      held.set(name, await bind(port));
      faults.delete(name);
    } catch (error) {
      held.delete(name);
      const isBlocking = port.port === DNS_PORT ? blocksDnsPort : undefined;
      const holder =
        isTaken(error) &&
        ((await containerWith(port)) ?? (await portHolderText(port.protocol, port.port, isBlocking)));
      const why = `port ${name} is not open: ${holder ? `${holder} is using it` : String(error)}`;
      if (faults.get(name) !== why) warn(why);
      faults.set(name, why);
    }
  };
  return {
    hold: async (all) => {
      const wanted = all.slice(0, MAX_RESERVED_PORTS);
      const names = new Set(wanted.map(portWithProtocol));
      for (const name of faults.keys()) if (!names.has(name)) faults.delete(name);
      for (const [name, release] of held) {
        if (names.has(name)) continue;
        release();
        held.delete(name);
      }
      const unbound = wanted.filter((one) => one.port === DNS_PORT || !held.has(portWithProtocol(one)));
      await Promise.all(unbound.map(take));
      if (all.length > MAX_RESERVED_PORTS)
        faults.set('more', `only the first ${MAX_RESERVED_PORTS} published ports are open`);
      return new Set(held.keys());
    },
    faults: () => [...faults.values()],
    close: () => {
      for (const release of held.values()) release();
    },
  };
}

const isTaken = (error: unknown): boolean =>
  error instanceof Error && 'code' in error && error.code === 'EADDRINUSE';

/**
 * Binds the port, and returns the function that releases it. The kernel redirects connections before they
 * reach this socket.
 */
async function bind({ protocol, port }: Port): Promise<() => void> {
  if (port === DNS_PORT) {
    if (await isDnsPortFree(protocol)) return () => undefined;
    throw Object.assign(new Error('the port is taken'), { code: 'EADDRINUSE' });
  }
  const at = { port, exclusive: true };
  if (protocol === 'udp') {
    const socket = createSocket('udp4').unref();
    socket.bind({ ...at, address: '0.0.0.0' });
    await once(socket, 'listening');
    return () => void socket.close();
  }
  const server = createServer((client) => void client.on('error', () => undefined).resetAndDestroy()).unref();
  server.listen({ ...at, host: '0.0.0.0' });
  await once(server, 'listening');
  return () => void server.close();
}
