/**
 * What clients get from a simulated mesh. It follows the kernel's plan, the proxy's routes and DNS to the
 * containers.
 */

import { ipBlockOf } from '../../../protocol/base/addresses/range.ts';
import { readFileContent } from '../../../protocol/model/objects/files/content.ts';
import { applyDelta, createMeshZone, type MeshZone } from '../../../protocol/network/dns/zone.ts';
import { type ProxyRoute, proxyPlan } from '../../../protocol/network/domains/proxy.ts';
import type { IngressPort } from '../../../protocol/network/overlay/ingress-ports.ts';
import { addressesOf } from '../../../sim/checks/ask.ts';
import type { Container } from '../../../sim/engine/model.ts';
import { writesIn } from '../../../sim/engine/writes.ts';
import type { Host } from '../../../sim/machine/host.ts';
import { type Mesh, stateOf } from '../../../sim/mesh/mesh.ts';
import { carries } from '../../../sim/network/paths.ts';

export interface Task extends Container {
  host: Host;
}

/** One of the places to which an address leads. `task` is undefined if nothing accepts the connection. */
export interface Target {
  task: Task | undefined;
  port: number;
}

export interface OpenAddress {
  /** `port 8080` or `a.test/api` */
  address: string;
  targets: Target[];
  isPrivate: boolean;
  options: string[];
}

export const isNeighbour = ({ plan }: Task): boolean => plan.image.startsWith('api:');

/** Lists the running containers that packets from this host can get to. */
export function tasksAround(mesh: Mesh, from: Host): Task[] {
  return mesh.hosts
    .filter((host) => host === from || carries(mesh.net.paths, from.id, host.id))
    .flatMap((host) => [...host.engine.containers.values()].map((container) => ({ ...container, host })))
    .filter(({ seen }) => seen.state === 'running');
}

function targetAt(tasks: readonly Task[], address: string, port: number): Target {
  const task = tasks.find(({ seen }) => seen.address === address && seen.listening?.includes(port));
  return { task, port };
}

const targetsOf = (tasks: readonly Task[], rule: Pick<IngressPort, 'to' | 'target' | 'targets'>): Target[] =>
  rule.to.map((address) => targetAt(tasks, address, rule.targets?.[address] ?? rule.target));

function targetsOfRoute(host: Host, tasks: readonly Task[], { to }: ProxyRoute): Target[] {
  if ('endpoints' in to)
    return to.endpoints.map((one) => targetAt(tasks, one.split(':')[0]!, Number(one.split(':')[1])));
  const prefixes = 'prefix' in to ? [to.prefix] : 'slots' in to ? to.slots : [];
  const backends = host.agent?.process.ports.backends ?? [];
  return backends.filter(({ prefix }) => prefixes.includes(prefix)).flatMap((one) => targetsOf(tasks, one));
}

export function openAddresses(mesh: Mesh, host: Host): OpenAddress[] {
  const tasks = tasksAround(mesh, host);
  const ports = (host.agent?.process.ports.entries ?? []).map((entry) => ({
    address: `port ${entry.port}`,
    targets: targetsOf(tasks, entry),
    isPrivate: false,
    options: [],
  }));
  const routes = (proxyPlan(stateOf(host))?.sites ?? []).flatMap(({ name, routes }) =>
    routes.map((route) => ({
      address: name + route.path,
      targets: targetsOfRoute(host, tasks, route),
      isPrivate: route.lock !== undefined || route.domainLocks !== undefined,
      options: route.options ?? [],
    })),
  );
  return [...ports, ...routes];
}

/** True if the firewalls of both hosts let packets pass between the two containers. */
export const areConnected = (one: Task, other: Task): boolean =>
  [one, other].every(({ host }) =>
    host.net.plan?.circles.some(
      ({ members }) => members.includes(one.seen.address!) && members.includes(other.seen.address!),
    ),
  );

const zones = new WeakMap<Host, { parts: unknown[]; zone: MeshZone }>();

/** Returns the zone that the agent has given to its DNS server. It is built again only after a change. */
function zoneOf(host: Host): MeshZone {
  const { services, hosts, flat } = host.agent!.process.zone;
  const parts = [...services.values(), hosts, flat];
  const known = zones.get(host);
  if (known?.parts.length === parts.length && known.parts.every((part, at) => part === parts[at]))
    return known.zone;
  const zone = createMeshZone(host.config.domain, host.id);
  applyDelta(zone, { serial: 1, services: [...services], hosts, flat });
  zones.set(host, { parts, zone });
  return zone;
}

/** True if the task finds the name, and each address in the answer leads to a container of that image. */
export function reaches(mesh: Mesh, task: Task, name: string, image: string): boolean {
  const translations = task.host.net.plan?.translations ?? [];
  const answer = addressesOf(zoneOf(task.host), name, task.seen.address!) ?? [];
  const ends = answer.flatMap(
    (address) => translations.find(({ block }) => block === ipBlockOf(address))?.to ?? [address],
  );
  const servers = tasksAround(mesh, task.host).filter(({ plan }) => plan.image.startsWith(`${image}:`));
  const isServed = (end: string): boolean =>
    servers.some((server) => server.seen.address === end && areConnected(task, server));
  return ends.length > 0 && ends.every(isServed);
}

/**
 * Names each volume of a task together with its first writer, which tells it from an empty one of the same
 * name.
 */
export function dataOf({ host, plan }: Task): string {
  const volumes = (plan.volumes ?? []).filter(({ name }) => !name.startsWith('/'));
  return volumes.map(({ name }) => [...writesIn(host.engine, name).keys()][0] ?? name).join();
}

export function passwordOf({ host, plan }: Task): string {
  const contents = (plan.files ?? []).map(({ version }) => readFileContent(stateOf(host), version));
  return contents.map((content) => (content ? Buffer.from(content.bytes).toString() : 'unknown')).join();
}
