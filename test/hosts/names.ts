// Asks a host's DNS from the machine, which is outside of every host, and checks that the endpoints serve.
import { get } from 'node:http';
import { connect, isIP } from 'node:net';
import { type Decoded, decode, encode } from 'dns-packet';
import { z } from 'zod';
import { createDnsDeframer, frameDnsMessage } from '../../agent/drivers/dns/framing.ts';
import type { Host } from './bed.ts';

/** Time in which a live agent or container answers, even while other hosts boot on the same machine. */
export const ANSWER_MS = 30_000;
/** Room for the addresses of ten SRV records in one datagram. */
const EDNS = {
  type: 'OPT',
  name: '.',
  udpPayloadSize: 1232,
  extendedRcode: 0,
  ednsVersion: 0,
  flags: 0,
  flag_do: false,
  options: [],
} as const;

export interface Reply {
  /** NOERROR, NXDOMAIN or SERVFAIL */
  status: string;
  /** data of each record, as text */
  answers: string[];
  /** `address:port` of SRV answers */
  endpoints: string[];
  tookMs: number;
}

/** Asks one question over TCP, since strangers get little over UDP. Null: no answer in time. */
export async function ask(
  host: Host,
  name: string,
  type: 'A' | 'AAAA' | 'SRV' | 'SOA',
  timeoutMs = ANSWER_MS,
): Promise<Reply | null> {
  const started = performance.now();
  const id = Math.floor(Math.random() * 0xffff);
  const questions = [{ type, name }];
  const query = encode({ type: 'query', id, questions, additionals: [EDNS] });
  const packet = await exchange(host.address, query, timeoutMs);
  if (!packet) return null;
  const { answers, additionals, rcode } = packet;
  const glue = new Map(additionals.map((one) => [one.name, String(one.data)]));
  const targets = answers.flatMap(({ type: kind, data }) => (kind === 'SRV' ? [srvData.parse(data)] : []));
  return {
    status: rcode,
    answers: answers.map(({ data }) => (typeof data === 'string' ? data : JSON.stringify(data))),
    endpoints: targets.map(({ target, port }) => `${glue.get(target) ?? target}:${port}`).toSorted(),
    tookMs: performance.now() - started,
  };
}

const srvData = z.object({ target: z.string(), port: z.number() });

function exchange(address: string, query: Uint8Array, timeoutMs: number): Promise<Decoded | null> {
  const socket = connect(53, address, () => socket.write(frameDnsMessage(query)));
  return new Promise((resolve) => {
    const end = (packet: Decoded | null): void => {
      clearTimeout(timer);
      socket.destroy();
      resolve(packet);
    };
    const timer = setTimeout(() => end(null), timeoutMs);
    socket.on('error', () => end(null)).on('close', () => end(null));
    socket.on(
      'data',
      createDnsDeframer((reply) => end(decode(reply))),
    );
  });
}

/**
 * Returns the endpoints of a service in one host's DNS (`address:port`, sorted). Null: it does not answer.
 */
export async function endpointsAt(host: Host, service: string, timeoutMs?: number): Promise<string[] | null> {
  const reply = await ask(host, `_80._tcp.${service}.shoal.internal`, 'SRV', timeoutMs);
  if (!reply || reply.status === 'SERVFAIL') return null;
  const found = await Promise.all(reply.endpoints.map((endpoint) => addressed(host, endpoint)));
  return found.toSorted();
}

/** Asks for the address of an endpoint. With many tasks, not all addresses fit into the answer. */
async function addressed(host: Host, endpoint: string): Promise<string> {
  const [target = '', port = ''] = endpoint.split(':');
  if (isIP(target) !== 0) return endpoint;
  return `${(await ask(host, target, 'A'))?.answers[0] ?? target}:${port}`;
}

/** Returns the short id of the container that answers HTTP at an endpoint. Null: none does in time. */
export function answering(endpoint: string): Promise<string | null> {
  return new Promise((resolve) => {
    const url = `http://${endpoint}/cgi-bin/host`;
    const asked = get(url, { timeout: ANSWER_MS, agent: false }, (response) => {
      let text = '';
      response.setEncoding('utf8');
      response.on('data', (chunk: string) => {
        text += chunk;
      });
      response.on('end', () => resolve(text.trim() || null));
      response.on('error', () => resolve(null));
    });
    asked.on('timeout', () => asked.destroy());
    asked.on('error', () => resolve(null));
  });
}
