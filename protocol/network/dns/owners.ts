/** Lists the names of a service, and what each of them stands for. */
import { DNS_CLIENT_RELATION, type DnsClientRelation } from './client.ts';
import { lowerCase } from './name.ts';
import type { RecordSet } from './record.ts';
import type { ZoneHost, ZonePort, ZoneService, ZoneTask } from './zone-view.ts';

/** One service in the zone. The object stays the same when `service` is replaced by a newer version. */
export interface ZoneServiceEntry {
  id: string;
  service: ZoneService;
  owners: Map<string, DnsNameNode>;
}

/** The kind of a name: `SERVICE.STACK`, the full service name, or only the name within the stack. */
type Scope = 'qualified' | 'full' | 'bare';

export type ServiceNameSubject =
  /** `isOfTasks`: the name begins with `tasks.`, and always gives the addresses of containers */
  | { kind: 'service'; entry: ZoneServiceEntry; scope: Scope; base?: string; isOfTasks: boolean }
  /** `base`: the name of the service that this name lies below */
  | { kind: 'slot'; entry: ZoneServiceEntry; scope: Scope; base?: string; slot: string }
  /** `name`: one that Docker gives a container; replicas may share a hostname */
  | { kind: 'container'; entry: ZoneServiceEntry; scope: Scope; name: string }
  /** `port`: the port's name or its number in the container */
  | { kind: 'port'; entry: ZoneServiceEntry; scope: Scope; base?: string; port: string; protocol: string };

/** The meaning of a name. */
export type NameSubject =
  | ServiceNameSubject
  | { kind: 'host'; hosts: readonly ZoneHost[] }
  /** the agent of a host on the overlay network, and the list of all agents as targets for Prometheus */
  | { kind: 'agent'; hosts: readonly ZoneHost[] }
  | { kind: 'metrics' }
  | { kind: 'apex' }
  | { kind: 'nameserver' }
  | { kind: 'version' }
  | { kind: 'loopback' }
  /** an address of ours that was asked for its name; `name`: the labels before the domain */
  | { kind: 'reverse'; name: string };

/** A subject at one name, with its record sets so far. */
export interface DnsNameNode {
  subject: NameSubject;
  sets: Map<number, RecordSet>;
  /** the zone's epoch when `sets` were built */
  epoch: number;
  /** number of tasks and clients that give a service this name, or 1 for a name of the service itself */
  uses: number;
}

export const createDnsNameNode = (subject: NameSubject): DnsNameNode => ({
  subject,
  sets: new Map(),
  epoch: 0,
  uses: 1,
});

export const METRICS_SRV_NAME = '_metrics._tcp.hosts';
/** `host`: such as `h1.hosts` */
export const agentDnsName = (host: string): string => `agent.${host}`;

/** True for labels with a fixed meaning, which never name a service or a stack (rule N1). */
const isReserved = (label: string): boolean =>
  label === 'hosts' || label === 'tasks' || label.startsWith('_') || /^\d+$/.test(label);

const isReservedSlot = (slot: string): boolean => slot === 'tasks' || slot.startsWith('_');

/** Lists the names of the service itself. Other records refer to the first one. */
function baseNames(service: ZoneService): [name: string, scope: Scope][] {
  const name = lowerCase(service.name);
  const full = lowerCase(service.fullName);
  const stack = service.stack === undefined ? undefined : lowerCase(service.stack);
  const bases: [string, Scope][] = [];
  if (stack !== undefined && !isReserved(name) && !isReserved(stack))
    bases.push([`${name}.${stack}`, 'qualified']);
  if (!isReserved(full)) bases.push([full, 'full']);
  if (name !== full && !isReserved(name)) bases.push([name, 'bare']);
  for (const alias of [...(service.aliases ?? []), ...(service.passing?.names ?? [])].map(lowerCase)) {
    if (isReserved(alias)) continue;
    if (stack !== undefined && !isReserved(stack)) bases.push([`${alias}.${stack}`, 'qualified']);
    bases.push([alias, 'bare']);
  }
  return bases;
}

export const serviceDnsName = (service: ZoneService): string | undefined => baseNames(service)[0]?.[0];

/** Returns the name of one task, `SLOT.SERVICE.STACK`. Undefined: reserved labels leave it without a name. */
export function taskDnsName(service: ZoneService, slot: string): string | undefined {
  const base = baseNames(service)[0];
  const label = lowerCase(slot);
  return base === undefined || isReservedSlot(label) ? undefined : `${label}.${base[0]}`;
}

const MAX_PORT = 65_535;

export const isPortNumber = (label: string): boolean => /^[1-9]\d*$/.test(label) && Number(label) <= MAX_PORT;

/** Lists the labels that stand for a port: its name and its number in the container. */
export const portDnsLabels = (port: ZonePort): string[] =>
  port.name === undefined ? [String(port.target)] : [lowerCase(port.name), String(port.target)];

/** Some or all of the containers that a service lists. */
export type ZoneMembers = Pick<ZoneService, 'tasks' | 'starting' | 'clients'>;

type OwnedName = [name: string, subject: ServiceNameSubject];

const ownedBases = ({ service }: ZoneServiceEntry): [base: string, scope: Scope][] =>
  service.isRemoved ? [] : [...new Map(baseNames(service))];

/** Lists the names that the service has without any task, relative to the domain, with their meanings. */
export const serviceDnsNames = (entry: ZoneServiceEntry): OwnedName[] =>
  ownedBases(entry).flatMap(([base, scope]): OwnedName[] => [
    [base, { kind: 'service', entry, scope, base, isOfTasks: false }],
    [`tasks.${base}`, { kind: 'service', entry, scope, base, isOfTasks: true }],
  ]);

/** Lists the names that these members give their service. A port's name comes once for each task. */
export function memberDnsNames(entry: ZoneServiceEntry, members: ZoneMembers): OwnedName[] {
  const { tasks, starting = [], clients = [] } = members;
  const all = [...tasks, ...starting, ...clients.map(([, slot]) => ({ slot, ports: [] }))];
  const owned: OwnedName[] = [];
  for (const [base, scope] of ownedBases(entry))
    for (const task of all) addTaskNames(owned, task, entry, base, scope);
  return owned;
}

function addTaskNames(
  owned: OwnedName[],
  task: Pick<ZoneTask, 'slot' | 'ports'>,
  entry: ZoneServiceEntry,
  base: string,
  scope: Scope,
): void {
  const slot = lowerCase(task.slot);
  if (!isReservedSlot(slot)) owned.push([`${slot}.${base}`, { kind: 'slot', entry, scope, base, slot }]);
  for (const port of task.ports)
    for (const label of portDnsLabels(port)) {
      const subject = { kind: 'port', entry, scope, base, port: label, protocol: port.protocol } as const;
      owned.push([`_${label}._${port.protocol}.${base}`, subject]);
    }
}

/**
 * Returns the tasks that a subject stands for. Tasks on the service's networks also find those that are
 * starting (rules N11, N12).
 */
export function subjectTasks(subject: ServiceNameSubject, relation: DnsClientRelation): readonly ZoneTask[] {
  const { tasks, starting = [] } = subject.entry.service;
  const known = relation === DNS_CLIENT_RELATION.none ? tasks : [...tasks, ...starting];
  if (subject.kind === 'slot') return known.filter((task) => lowerCase(task.slot) === subject.slot);
  if (subject.kind === 'container') {
    const hasName = ({ names }: ZoneTask) => names?.includes(subject.name);
    return (tasks.some(hasName) ? tasks : known).filter(hasName);
  }
  const isLastResort = subject.kind === 'service' && !subject.isOfTasks && tasks.length === 0;
  return relation === DNS_CLIENT_RELATION.member || isLastResort ? known : tasks;
}
