/**
 * Keeps where connections to the ports go that are open on every host. `dns/` notes it for each service together with
 * its names, so that a task leaves both at the same time (rule E3).
 */

import type { State } from '../../base/state.ts';

/** A port that every host opens, with the tasks that take its connections. */
export interface Entry {
  protocol: 'tcp' | 'udp';
  port: number;
  /** port of the containers */
  target: number;
  /** addresses of the containers, on all hosts */
  to: string[];
  /** the ports of those containers whose version has another one, by address */
  targets?: Record<string, number>;
}

export function noteTarget(entry: Pick<Entry, 'targets'>, address: string, port: number): void {
  entry.targets ??= {};
  entry.targets[address] = port;
}

/** The ports of one service on every host. */
export interface ServiceEntries {
  entries: Entry[];
  /** for comparison */
  key: string;
}

/** Begins to note ports, now that names are known. */
export function beginEntries({ network }: State): void {
  if (network.entries) return;
  network.entries = new Map();
  network.planned = null;
}

/** Notes the ports of a service. Null: the service is gone. */
export function noteEntries({ network }: State, id: string, entries: Entry[] | null): void {
  if (!network.entries) return;
  const key = entries?.length ? JSON.stringify(entries) : '';
  if ((network.entries.get(id)?.key ?? '') === key) return;
  if (entries?.length) network.entries.set(id, { entries, key });
  else network.entries.delete(id);
  network.planned = null;
}

const nameOf = ({ protocol, port }: Pick<Entry, 'protocol' | 'port'>): string => `${port}/${protocol}`;

/** Returns for each port the service that has it: the oldest one, which has the lowest id (rule E1). */
function portOwners({ network }: State): Map<string, string> {
  const owners = new Map<string, string>();
  for (const [id, { entries }] of [...(network.entries ?? [])].sort(([a], [b]) => (a < b ? -1 : 1)))
    for (const entry of entries) if (!owners.has(nameOf(entry))) owners.set(nameOf(entry), id);
  return owners;
}

/** Lists the ports that this host is to open. Undefined: names are not known yet, and the kernel keeps what it has. */
export function entriesHere(state: State): Entry[] | undefined {
  const { entries } = state.network;
  if (!entries) return undefined;
  return [...portOwners(state)].flatMap(
    ([name, id]) => entries.get(id)?.entries.find((entry) => nameOf(entry) === name) ?? [],
  );
}

/** Returns the port that a service lost to an older one during a partition, with the id of that one. */
export function lostPort(state: State, id: string): { port: string; owner: string } | undefined {
  const own = state.network.entries?.get(id)?.entries ?? [];
  if (own.length === 0) return undefined;
  const owners = portOwners(state);
  return own.flatMap((entry) => {
    const owner = owners.get(nameOf(entry));
    return owner === undefined || owner === id ? [] : [{ port: nameOf(entry), owner }];
  })[0];
}
