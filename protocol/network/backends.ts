/**
 * Keeps the tasks behind domains. The proxy sends the requests for one port of a service to fixed local addresses, and the kernel
 * leads them to tasks. So tasks come and go without a change of the proxy (rule E5).
 */
import { hash32 } from '../random.ts';
import type { State } from '../state.ts';
import { sameValue } from '../wire/same.ts';

/** One port of a service that has domains. */
export interface Backend {
  port: number;
  /** `address:port` of each task that takes requests */
  to: string[];
  /** the kernel leads to the tasks; false: the proxy needs the list itself, since some are not on the overlay network */
  isFlat: boolean;
}

/** A backend as the kernel has it. */
export interface LocalBackend {
  /** the beginning of ten local addresses: `127.130.7.12` stands for 127.130.7.120 to 127.130.7.129 */
  prefix: string;
  /** port of the containers, and their addresses */
  target: number;
  to: string[];
}

/** All local addresses of backends are in this range. */
export const BACKEND_RANGE = '127.128.0.0/9';
/** Ports of the local addresses. No program uses them, so a request reaches nothing while the kernel lacks its rules. */
export const BACKEND_PORTS = [4, 6, 8, 10];

export function noteBackends({ network }: State, id: string, backends: Backend[]): void {
  if (sameValue(network.backends.get(id) ?? [], backends)) return;
  if (backends.length > 0) network.backends.set(id, backends);
  else network.backends.delete(id);
  network.planned = null;
}

export const backendOf = ({ network }: State, id: string, port: number): Backend | undefined =>
  network.backends.get(id)?.find((backend) => backend.port === port);

export const backendKey = (id: string, port: number): string => `${id}:${port}`;

/** The backends that the kernel leads to, by their keys. Addresses come from a hash, so they stay when the agent restarts. */
export function localBackends({ network }: State): Map<string, LocalBackend> {
  const local = new Map<string, LocalBackend>();
  const taken = new Set<string>();
  for (const [id, backends] of [...network.backends].sort(([a], [b]) => (a < b ? -1 : 1)))
    for (const { port, to } of backends.filter(({ isFlat }) => isFlat)) {
      let number = hash32(backendKey(id, port));
      while (taken.has(prefixOf(number))) number += 1;
      taken.add(prefixOf(number));
      const addresses = to.map((endpoint) => endpoint.slice(0, endpoint.indexOf(':')));
      local.set(backendKey(id, port), { prefix: prefixOf(number), target: port, to: addresses });
    }
  return local;
}

const prefixOf = (number: number): string =>
  `127.${128 + (number & 127)}.${(number >>> 7) & 255}.${1 + ((number >>> 15) % 24)}`;
