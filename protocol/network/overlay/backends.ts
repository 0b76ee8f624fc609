/**
 * Keeps the tasks behind domains. The proxy sends the requests for one port of a service to fixed local
 * addresses, and the kernel leads them to tasks. So tasks come and go without a change of the proxy
 * (rule E5).
 */
import { hash32 } from '../../base/random.ts';
import type { State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import { sameValue } from '../../base/wire/same.ts';
import type { Generation } from '../../rows/records/generation.ts';
import { type IngressPort, setTargetPort } from './ingress-ports.ts';

/** One port of a service that has domains. */
export interface Backend {
  port: number;
  /** `address:port` of each task that takes requests */
  to: string[];
  /** the generation of each task, by its `address:port` */
  generations: Record<string, Generation>;
  /**
   * the kernel leads to the tasks; false: the proxy needs the list itself, since some are not on the overlay
   * network
   */
  isFlat: boolean;
  /** the task of each slot, or while it has none that of the next, for sticky sessions (rule E20) */
  slots?: Record<string, string[]>;
  /** the service has an access rule */
  isLocked?: true;
}

export interface FormerBackends {
  until: Millis;
  backends: Backend[];
}

/** Some of `BACKEND_PORTS`, and the only tasks that they lead to. */
interface PortShare {
  ports: number[];
  to: string[];
}

/** A backend as the kernel has it. */
export interface LoopbackBackend extends Pick<IngressPort, 'targets'> {
  /** the beginning of ten local addresses: `127.130.7.12` stands for 127.130.7.120 to 127.130.7.129 */
  prefix: string;
  /** port of the containers, and their addresses */
  target: number;
  to: string[];
  /** while several releases serve: the ports of the newest, and those of the others (rule E30) */
  shares?: PortShare[];
  /**
   * true for the addresses that a service had before it got its access rule. Connections to them are ended
   * (rule E18).
   */
  isShut?: true;
  /**
   * containers that are out of service for their health. The proxy's gRPC connections to them are ended
   * (rule E26).
   */
  unhealthy?: string[];
}

/** All local addresses of backends are in this range. */
export const BACKEND_LOOPBACK_RANGE = '127.128.0.0/9';
const portsFrom = (first: number, length: number): number[] => Array.from({ length }, (_, at) => first + at);
/**
 * Ports of the local addresses. IANA has assigned none of them, so a request reaches nothing while the kernel
 * lacks its rules.
 */
export const BACKEND_PORTS = [4, 6, 8, 10, ...portsFrom(288, 20), ...portsFrom(325, 8)];
/**
 * gRPC has ports of its own, so that the kernel can tell its connections from the others. These are
 * unassigned too.
 */
export const GRPC_BACKEND_PORTS = portsFrom(955, 32);

/** A request is logged when it ends, and by then its port may lead to other tasks. */
const KEPT_CHANGES = 16;

export function noteBackends({ network, now }: State, id: string, backends: Backend[]): void {
  const before = network.backends.get(id) ?? [];
  if (sameValue(before, backends)) return;
  network.planned = null;
  if (backends.length === 0) {
    network.backends.delete(id);
    network.formerBackends.delete(id);
    return;
  }
  const former = [...(network.formerBackends.get(id) ?? []), { until: now, backends: before }];
  network.formerBackends.set(id, former.slice(-KEPT_CHANGES));
  network.backends.set(id, backends);
}

/**
 * Divides the ports between the newest release and the others, by their numbers of tasks. Each gets at least
 * one. The proxy takes the ports in turn, so they are mixed evenly. Empty if only one release serves.
 */
export function portSharesOf(endpoints: string[], generations: Backend['generations']): PortShare[] {
  const newest = endpoints
    .map((end) => generations[end])
    .sort()
    .at(-1);
  const newer = endpoints.filter((end) => generations[end] === newest);
  const older = endpoints.filter((end) => generations[end] !== newest);
  if (older.length === 0) return [];
  const all = BACKEND_PORTS.length;
  const fair = Math.floor((all * newer.length) / endpoints.length);
  const ofNewer = Math.min(all - 1, Math.max(1, fair));
  const isOfNewer = (at: number): boolean => (at * ofNewer) % all < ofNewer;
  return [
    { ports: BACKEND_PORTS.filter((_, at) => isOfNewer(at)), to: newer },
    { ports: BACKEND_PORTS.filter((_, at) => !isOfNewer(at)), to: older },
  ];
}

export const backendOf = ({ network }: State, id: string, port: number): Backend | undefined =>
  network.backends.get(id)?.find((backend) => backend.port === port);

export const backendKey = (id: string, port: number, slot = ''): string =>
  `${id}:${port}${slot && `:${slot}`}`;

/**
 * The backends that the kernel leads to, by their keys. Addresses come from a hash, so they stay when the
 * agent restarts.
 */
export function loopbackBackends({ network }: State): Map<string, LoopbackBackend> {
  const local = new Map<string, LoopbackBackend>();
  const taken = new Set<string>();
  const add = (key: string, seed: string, backend: Omit<LoopbackBackend, 'prefix'>): void => {
    let number = hash32(seed);
    while (taken.has(prefixOf(number))) number += 1;
    taken.add(prefixOf(number));
    local.set(key, { prefix: prefixOf(number), ...backend });
  };
  for (const [id, backends] of [...network.backends].sort(([a], [b]) => (a < b ? -1 : 1)))
    for (const { port, to: all, generations, slots, isLocked } of backends.filter(({ isFlat }) => isFlat)) {
      const inService = [...all, ...Object.values(slots ?? {}).flat()];
      const turned = network.placed.get(id)?.unhealthy ?? [];
      const unhealthy = turned.filter((address) => !inService.some((one) => one.startsWith(`${address}:`)));
      for (const [slot, endpoints] of Object.entries({ '': all, ...slots })) {
        const key = backendKey(id, port, slot);
        if (isLocked) add(`${key} shut`, key, { target: port, to: [], isShut: true });
        const shares = portSharesOf(endpoints, generations).map(({ ports, to }) => ({
          ports,
          to: tasksAt(to, port).to,
        }));
        add(key, isLocked ? `${key} locked` : key, {
          ...tasksAt(endpoints, port),
          ...(shares.length > 0 && { shares }),
          ...(unhealthy.length > 0 && { unhealthy }),
        });
      }
    }
  return local;
}

function tasksAt(endpoints: string[], target: number): Omit<LoopbackBackend, 'prefix'> {
  const tasks: Omit<LoopbackBackend, 'prefix'> = { target, to: [] };
  for (const endpoint of endpoints) {
    const [address = '', port] = endpoint.split(':');
    tasks.to.push(address);
    if (Number(port) !== target) setTargetPort(tasks, address, Number(port));
  }
  return tasks;
}

const prefixOf = (number: number): string =>
  `127.${128 + (number & 127)}.${(number >>> 7) & 255}.${1 + ((number >>> 15) % 24)}`;
