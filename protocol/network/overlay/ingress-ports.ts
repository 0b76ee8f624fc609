/**
 * Keeps the targets of the ingress ports, which are open on every host. `dns/` notes them for each service
 * together with its names, so that a task leaves both at the same time (rule E3).
 */

import type { State } from '../../base/state.ts';
import { sortOwnersByPrecedence } from '../../model/services/owners.ts';
import { isProxyPort } from '../../model/services/published.ts';

/** A port that every host opens, with the tasks that take its connections. */
export interface IngressPort {
  protocol: 'tcp' | 'udp';
  port: number;
  /** port of the containers */
  target: number;
  /** addresses of the containers, on all hosts */
  to: string[];
  /** the ports of those containers whose version has another one, by address */
  targets?: Record<string, number>;
  /** the service has this port only from an earlier release */
  isOld?: true;
  /** a host spreads connections over all tasks, and not only over its own (rule U24) */
  isSpread?: true;
  /** only this host itself and its containers reach the port here (rule E1) */
  isConfined?: true;
}

export function setTargetPort(entry: Pick<IngressPort, 'targets'>, address: string, port: number): void {
  entry.targets ??= {};
  entry.targets[address] = port;
}

/** The ports of one service on every host. */
export interface ServiceIngressPorts {
  entries: IngressPort[];
  /** for comparison */
  key: string;
}

/** Starts tracking ingress ports, once the DNS zone is first computed. */
export function initIngressPorts({ network }: State): void {
  if (network.entries) return;
  network.entries = new Map();
  network.planned = null;
}

/** Notes the ports of a service. Null: the service is gone. */
export function noteIngressPorts({ network }: State, id: string, entries: IngressPort[] | null): void {
  if (!network.entries) return;
  const key = entries?.length ? JSON.stringify(entries) : '';
  if ((network.entries.get(id)?.key ?? '') === key) return;
  if (entries?.length) network.entries.set(id, { entries, key });
  else network.entries.delete(id);
  network.planned = null;
}

const nameOf = ({ protocol, port }: Pick<IngressPort, 'protocol' | 'port'>): string => `${port}/${protocol}`;

/** Lists who has which port. Of two services with one port, the first one answers (rules E1, E28). */
function ownersInOrder({ network, services }: State) {
  const all = [...(network.entries ?? [])].flatMap(([id, { entries }]) =>
    entries.map((entry) => ({
      entry,
      port: nameOf(entry),
      service: { id, stack: services.get(id)?.stack ?? null },
      isOld: entry.isOld === true,
      isServed: entry.to.length > 0,
    })),
  );
  return sortOwnersByPrecedence(all, (one, other) => one.port === other.port);
}

/** True if a service has asked for a port that the proxy would need. */
export const servicePublishesProxyPort = ({ network }: State): boolean =>
  [...(network.entries?.values() ?? [])].some(({ entries }) =>
    entries.some((entry) => !entry.isOld && isProxyPort(entry.port, entry.protocol)),
  );

/**
 * Lists the ports that this host is to open. Undefined: names are not known yet, and the kernel keeps what it
 * has.
 */
export function ingressPortsToOpen(state: State): IngressPort[] | undefined {
  if (!state.network.entries) return undefined;
  // The proxy counts as a new owner of its ports.
  const isYielded = (entry: IngressPort): boolean =>
    entry.isOld === true && isProxyPort(entry.port, entry.protocol) && state.network.backends.size > 0;
  const owners = ownersInOrder(state).filter(({ entry }) => !isYielded(entry));
  const byPort = Map.groupBy(owners, ({ port }) => port);
  return [...byPort.values()].map(([first]) => first!.entry);
}

/** Returns the port that a service lost to an older one during a partition, with the id of that one. */
export function lostIngressPort(state: State, id: string): { port: string; owner: string } | undefined {
  if (!state.network.entries?.has(id)) return undefined;
  const asking = ownersInOrder(state).filter(({ isOld }) => !isOld);
  for (const { port } of asking.filter(({ service }) => service.id === id)) {
    const owner = asking.find((one) => one.port === port)!.service.id;
    if (owner !== id) return { port, owner };
  }
  return undefined;
}
