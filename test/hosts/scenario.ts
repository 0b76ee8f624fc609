// Shared parts of the scenarios on real hosts: a mesh to begin with, commands, and conditions to wait for.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Client, createClient } from '../../cli/connection/client/client.ts';
import type { HostInfo, ServiceInfo, TaskInfo } from '../../protocol/base/contract/api.ts';
import { type Bed, type BedOptions, type Host, type Hosts, prepareImages, raiseBed, until } from './bed.ts';
import { type Container, running } from './containers.ts';
import { formMesh, type MeshChoice, tell } from './mesh.ts';
import { answering, endpointsAt } from './names.ts';
import { HEAL_MS } from './run.ts';

export { cli } from './mesh.ts';
export { HEAL_MS } from './run.ts';

/** Raises a bed whose agents form one mesh in which all hosts hear each other. */
export async function mesh(
  name: string,
  hosts: number,
  { isEncrypted = false, ...more }: Partial<BedOptions> & MeshChoice = {},
): Promise<Bed> {
  const bed = await raiseBed({ ...more, name: freeName(name), hosts, agents: true });
  await prepareImages(bed);
  await formMesh(bed, { isEncrypted });
  await untilAllAlive(bed);
  return bed;
}

/** Makes a bed's name that no other process uses, so that two runs on one machine never collide. */
export const freeName = (name: string): string => `${name}-${process.pid}`;

export const api = (host: Host): Client => createClient(host.shoalSocket);

/** Deploys a compose file, given as text, on one host. Fails unless all of it runs. */
export async function deploy(
  bed: Hosts,
  index: number,
  stack: string,
  compose: string,
  ...more: string[]
): Promise<string> {
  const host = bed.host(index);
  const file = join(host.dir, `${stack}.yml`);
  writeFileSync(file, compose);
  return tell(host, 'deploy', '-f', file, ...more, stack);
}

/** Lists the hosts whose agents run. */
export const live = (bed: Bed): Host[] =>
  bed
    .status()
    .filter(({ agentPid }) => agentPid !== undefined)
    .map(({ host }) => host);

export const hostsAt = async (host: Host): Promise<HostInfo[]> =>
  (await api(host).call('GET /hosts', {})).data;
export const tasksAt = async (host: Host): Promise<TaskInfo[]> =>
  (await api(host).call('GET /tasks', {})).data;
export const servicesAt = async (host: Host): Promise<ServiceInfo[]> =>
  (await api(host).call('GET /services', {})).data;

/** Waits until every live host sees all live hosts, and only those, as alive. */
export async function untilAllAlive(bed: Bed, deadlineMs = HEAL_MS): Promise<void> {
  const names = live(bed)
    .map((host) => host.name)
    .toSorted();
  await untilSame(
    `${names} alive for each other`,
    bed,
    deadlineMs,
    async (host) => {
      const hosts = await hostsAt(host).catch(() => []);
      return hosts.flatMap(({ state, name }) => (state === 'alive' ? name : [])).toSorted();
    },
    names,
  );
}

/** Waits for one condition on every live host. The error shows what each of them had instead. */
export async function untilSame(
  what: string,
  bed: Bed,
  deadlineMs: number,
  look: (host: Host) => Promise<string[] | null>,
  expected: string[],
): Promise<void> {
  const wanted = expected.join(' ');
  let seen: string[] = [];
  try {
    await until(what, deadlineMs, async () => {
      const views = await Promise.all(live(bed).map(async (host) => ({ host, view: await look(host) })));
      const other = views.filter(({ view }) => view?.join(' ') !== wanted);
      seen = other.map(({ host, view }) => `${host.name} has [${view?.join(' ') ?? 'no answer'}]`);
      return other.length === 0;
    });
  } catch (error) {
    throw new Error(`${what}: not within ${deadlineMs} ms; wanted [${wanted}]; ${seen.join('; ')}`, {
      cause: error,
    });
  }
}

/** A service as its users see it: `web.shop`, `shop_web`. */
export interface Served {
  stack: string;
  name: string;
  replicas: number;
}

export const served = (stack: string, name: string, replicas: number): Served => ({ stack, name, replicas });

const dnsName = ({ stack, name }: Served): string => `${name}.${stack}`;
export const fullName = ({ stack, name }: Pick<Served, 'stack' | 'name'>): string => `${stack}_${name}`;

/** Returns each live host's endpoints of a service, by host name. */
export async function namesEverywhere(bed: Bed, service: Served): Promise<Map<string, string[] | null>> {
  const views = live(bed).map(
    async (host) => [host.name, await endpointsAt(host, dnsName(service))] as const,
  );
  return new Map(await Promise.all(views));
}

/**
 * Waits until every live host names exactly one endpoint for each replica, the same ones everywhere, each
 * answered by a different running container. Returns those containers by task.
 */
export async function untilServed(bed: Bed, service: Served, deadlineMs = HEAL_MS): Promise<Container[]> {
  let why = '';
  try {
    return await until('', deadlineMs, async () => {
      const result = await servedNow(bed, service);
      if (typeof result !== 'string') return result;
      why = result;
      return undefined;
    });
  } catch (error) {
    const what = `${fullName(service)} served by ${service.replicas}`;
    throw new Error(`${what}: not within ${deadlineMs} ms: ${why}`, { cause: error });
  }
}

async function servedNow(bed: Bed, service: Served): Promise<Container[] | string> {
  const views = await namesEverywhere(bed, service);
  const [first] = views.values();
  const text = [...views]
    .map(([host, view]) => `${host} names [${view?.join(' ') ?? 'no answer'}]`)
    .join('; ');
  const agreed = [...views.values()].every((view) => view?.join(' ') === first?.join(' '));
  if (!first || !agreed || first.length !== service.replicas) return text;
  const containers = await running(bed, fullName(service));
  // Names may still lead to a host without power, and a request to that one would take until its limit.
  if (containers.length < service.replicas) return `${text}; ${containers.length} run`;
  const ids = await Promise.all(first.map(answering));
  const behind = containers.filter(({ id }) => ids.some((short) => short !== null && id.startsWith(short)));
  if (behind.length !== service.replicas) return `${text}; answered by ${ids.join(' ')}`;
  return behind.toSorted((a, b) => (a.task < b.task ? -1 : 1));
}

/** Waits like `untilServed`, and until no other container of the service runs. */
export async function untilSettled(bed: Bed, service: Served, deadlineMs = HEAL_MS): Promise<Container[]> {
  const end = performance.now() + deadlineMs;
  await untilServed(bed, service, deadlineMs);
  await until(
    `${service.replicas} containers of ${fullName(service)}, one per slot`,
    end - performance.now(),
    async () => {
      const found = await running(bed, fullName(service));
      return (
        found.length === service.replicas && new Set(found.map(({ task }) => task)).size === service.replicas
      );
    },
  );
  return untilServed(bed, service, Math.max(1, end - performance.now()));
}

export const idsOf = (containers: readonly Container[]): string[] =>
  containers.map(({ id }) => id.slice(0, 12)).toSorted();

/** Prints a figure that the tests measured. */
export function measured(what: string, ms: number): void {
  console.log(`measured: ${what} ${(ms / 1000).toFixed(2)} s`);
}

/** Returns how long an action took. */
export async function timed(action: () => Promise<unknown>): Promise<number> {
  const started = performance.now();
  await action();
  return performance.now() - started;
}
