/**
 * Opens every address that DNS listens on, for UDP and TCP on the same port. If port 53 is taken, another
 * port is used; each failure is returned with its reason.
 */
import { portHolderText } from '../../base/system/port-holder.ts';
import type { DatagramBatcher } from './batch.ts';
import type { DnsAddress, DnsListenFailure } from './messages.ts';
import type { DnsResponder } from './respond.ts';
import { listenDnsTcp } from './tcp.ts';
import { listenDnsUdp } from './udp.ts';

/** Attempts with port 0: the port that UDP got may be taken for TCP. */
const PORT_ATTEMPTS = 5;

const DNS_PORT = 53;
/** Port to use when port 53 is taken, for resolvers that accept a port. */
const OTHER_PORT = 8653;

export async function openDnsListeners(
  listen: DnsAddress[],
  respond: DnsResponder,
  batch?: DatagramBatcher,
): Promise<{ bound: DnsAddress[]; failed: DnsListenFailure[] }> {
  const bound: DnsAddress[] = [];
  const failed: DnsListenFailure[] = [];
  for (const wanted of listen) {
    try {
      bound.push(await listenOn(wanted, respond, batch));
    } catch (error) {
      const other = await listenElsewhere(error, wanted, respond, batch);
      if (other) bound.push(other);
      failed.push({ ...wanted, reason: await reasonOf(error, wanted.port, other?.port) });
    }
  }
  return { bound, failed };
}

const codeOf = (error: unknown): string =>
  error instanceof Error && 'code' in error ? String(error.code) : '';

async function listenElsewhere(
  error: unknown,
  wanted: DnsAddress,
  respond: DnsResponder,
  batch?: DatagramBatcher,
): Promise<DnsAddress | undefined> {
  if (codeOf(error) !== 'EADDRINUSE' || wanted.port !== DNS_PORT) return undefined;
  return listenOn({ ...wanted, port: OTHER_PORT }, respond, batch).catch(() => undefined);
}

async function listenOn(
  wanted: DnsAddress,
  respond: DnsResponder,
  batch?: DatagramBatcher,
): Promise<DnsAddress> {
  for (let attempt = 1; ; attempt++) {
    const udp = await listenDnsUdp(wanted, respond, batch);
    const { port } = udp.address();
    try {
      await listenDnsTcp({ ...wanted, port }, respond);
      return { ...wanted, port };
    } catch (error) {
      udp.close();
      if (wanted.port !== 0 || attempt === PORT_ATTEMPTS) throw error;
    }
  }
}

/** Explains in one line why listening failed. `instead`: the port that is used for now. */
async function reasonOf(error: unknown, port: number, instead?: number): Promise<string> {
  const code = codeOf(error);
  if (code === 'EADDRINUSE') {
    const isUdp = error instanceof Error && 'syscall' in error && error.syscall === 'bind';
    const taken = `the port is taken by ${await portHolderText(isUdp ? 'udp' : 'tcp', port)}`;
    if (port !== DNS_PORT) return `${taken}: stop it, or choose another port`;
    const meanwhile = instead === undefined ? '' : `; until then DNS answers on port ${instead}`;
    return `${taken}: configure that program to listen on specific addresses instead of all, then restart the agent${meanwhile}`;
  }
  const known: Record<string, string> = {
    EADDRNOTAVAIL: 'no interface of this host has this address: add it, or choose another',
    EACCES: 'ports below 1024 need root or CAP_NET_BIND_SERVICE',
  };
  return known[code] ?? String(error);
}
