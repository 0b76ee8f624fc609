/** Uses the sample service as its clients do: by DNS over UDP, and by HTTP. */
import { Resolver } from 'node:dns/promises';
import { get, type IncomingMessage } from 'node:http';
import { text as readText } from 'node:stream/consumers';

export const SERVICE = 'web.demo.shoal.internal';
/** DNS name of the service that counts its visits in a volume */
export const COUNTER = 'counter.demo.shoal.internal';
export const srvNameOf = (service: string): string => `_http._tcp.${service}`;
const DNS_MS = 1_000;
const HTTP_MS = 2_000;

export interface Endpoint {
  address: string;
  port: number;
}

export interface Reply {
  task: string;
  host: string;
  /** number of this visit; undefined if the service does not count */
  visit?: number;
}

export const urlOf = ({ address, port }: Endpoint): string => `http://${address}:${port}/`;

/**
 * Asks the DNS server on that port of 127.0.0.1 for the service's tasks: SRV records, then the address of
 * each target.
 */
export const resolveTasks = async (dnsPort: number, service = SERVICE): Promise<Endpoint[]> => {
  const resolver = resolverAt(dnsPort);
  const targets = await orNone(resolver.resolveSrv(srvNameOf(service)));
  const found = targets.map(async ({ name, port }) => {
    const addresses = await orNone(resolver.resolve4(name));
    return addresses.map((address) => ({ address, port }));
  });
  return (await Promise.all(found)).flat();
};

/** Asks for the addresses of the service's plain name. */
export const resolveName = (dnsPort: number): Promise<string[]> =>
  orNone(resolverAt(dnsPort).resolve4(SERVICE));

const resolverAt = (dnsPort: number): Resolver => {
  const resolver = new Resolver({ timeout: DNS_MS, tries: 2 });
  resolver.setServers([`127.0.0.1:${dnsPort}`]);
  return resolver;
};

/** Returns no records for a missing name or type. A server that fails is an error. */
const orNone = async <T>(asked: Promise<T[]>): Promise<T[]> => {
  try {
    return await asked;
  } catch (error) {
    const code = error instanceof Error && 'code' in error ? error.code : '';
    if (code === 'ENOTFOUND' || code === 'ENODATA') return [];
    throw error;
  }
};

/** Fetches the endpoint and returns which task answered. Rejects if none did. */
export const fetchTask = async (endpoint: Endpoint): Promise<Reply> => {
  const { address: host, port } = endpoint;
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const sent = get({ host, port, path: '/', agent: false, signal: AbortSignal.timeout(HTTP_MS) }, resolve);
    sent.on('error', (error) => reject(new Error(`${urlOf(endpoint)} does not answer: ${error.message}`)));
  });
  const text = await readText(response);
  const [, task, on, visit] = /^(\S+) on ([^\s,]+)(?:, visit (\d+))?\n$/.exec(text) ?? [];
  if (task === undefined || on === undefined) throw new Error(`${urlOf(endpoint)} answered: ${text.trim()}`);
  return { task, host: on, ...(visit !== undefined && { visit: Number(visit) }) };
};
