// Looks at the mesh from outside: by requests, `--json`, and the engines of the hosts.
import { readFileSync } from 'node:fs';
import Docker from 'dockerode';
import { hasProcesses } from '../../agent/drivers/engine/docker/listed.ts';
import type { Host } from '../hosts/bed.ts';
import { visit } from '../hosts/public/visitor.ts';
import { cli, HEAL_MS } from '../hosts/scenario.ts';
import { ADMIN, type Lasting, type Look, PORTS, STACKS, type Told } from './history.ts';
import { toldOf } from './watch.ts';
import type { World } from './world.ts';

/**
 * All orders of this time must be acknowledged. Each client tries each way twice in it, and the outside one
 * each host.
 */
const SERVED_MS = 9_000;

/** Returns the `data` of a command; undefined if it has none. */
async function dataOf(host: Host, ...words: string[]) {
  const { out } = await cli(host, ...words, '--json');
  return out.startsWith('{') ? JSON.parse(out).data : undefined;
}

async function engineOf({ bed }: World, { index, name: host, dockerSocket }: Host) {
  const docker = new Docker({ socketPath: dockerSocket, timeout: HEAL_MS });
  // Docker goes on listing a container that has ended on a full disk.
  const shown = await Promise.all(
    (await docker.listContainers()).map(async (one) => {
      const found = await docker
        .getContainer(one.Id)
        .inspect()
        .catch(() => null);
      return { ...one, State: found?.State.Status ?? one.State };
    }),
  );
  const listed = shown.filter(hasProcesses);
  const containers = listed.map(({ State: state, Names, Labels }) => {
    const slot = Labels['shoal.task']?.split('.').at(-1);
    const name = Names[0]?.slice(1) ?? '';
    return { host, state, task: slot ? `${Labels['shoal.service']}.${slot}` : name };
  });
  const proxies = listed.filter(({ Labels }) => 'shoal.proxy' in Labels);
  const { Volumes } = await docker.listVolumes();
  const status = readFileSync(`/proc/${bed.agentPid(index)}/status`, 'utf8');
  return {
    containers,
    proxy: proxies.map(({ Image }) => Image.replace(/@.*/, '')).join(),
    volumes: (Volumes ?? []).map(({ Name: name }) => ({ host, name })),
    agent: { host, megabytes: Math.round(Number(/RssAnon:\s+(\d+)/.exec(status)?.[1]) / 1024) },
  };
}

async function shopOf({ address }: Host, stack: string) {
  const asked = visit(address, `http://${stack}.test:${PORTS[stack]}/orders`, {
    signal: AbortSignal.timeout(5_000),
  });
  const shop: { rows: string[]; files: string[]; release: string; token: string } | null = await asked
    .then(({ text }) => JSON.parse(text))
    .catch(() => null);
  return shop;
}

/** Returns the facts that each host has for itself. */
async function factsAt(host: Host, stacks: string[]): Promise<Look['facts']> {
  const facts: Look['facts'] = {};
  for (const { name, state, labels, availability } of (await dataOf(host, 'hosts')) ?? [])
    if (state !== 'left')
      Object.assign(facts, {
        [`label:${name}`]: labels.rack ?? 'none',
        [`availability:${name}`]: availability,
      });
  for (const stack of stacks) {
    const second = await visit(host.address, `http://www.${stack}.test/none`).catch(() => null);
    facts[`www:${stack}`] = second?.headers['x-web'] ? 'yes' : 'no';
  }
  facts.lock = (await visit(host.address, `${ADMIN}/none`).catch(() => null))?.status === 403 ? 'yes' : 'no';
  const [network] = (await dataOf(host, 'network', 'ls')) ?? [];
  const zones = (await dataOf(host, 'domains', 'zone', 'ls')) ?? [];
  return { ...facts, traffic: network?.traffic ?? 'unknown', zone: zones.length > 0 ? 'yes' : 'no' };
}

async function meshFacts(hosts: Host[], stacks: string[]): Promise<Look['facts']> {
  const all = await Promise.all(hosts.map((host) => factsAt(host, stacks)));
  const answersTo = (fact: string): string =>
    [...new Set(all.map((facts) => facts[fact] ?? 'unknown'))].join(' and ');
  return Object.fromEntries(all.flatMap(Object.keys).map((fact) => [fact, answersTo(fact)]));
}

async function problemsOf({ bed, history }: World, at: number): Promise<Lasting[]> {
  const told = await Promise.all(
    bed.hosts().map(async (host): Promise<Told[]> => {
      const unread = { key: host.name, subject: host.name, text: `${host.name} lists no alerts` };
      return (await dataOf(host, 'alerts'))?.map(toldOf) ?? [unread];
    }),
  );
  return [...new Map(told.flat().map((one) => [one.key, one])).values()].map((one) => ({
    ...one,
    since: history.look?.troubles.find(({ key }) => key === one.key)?.since ?? at,
  }));
}

/**
 * Returns since when all orders to these stacks were acknowledged, if that is long enough and each client has
 * new ones.
 */
function servedSince({ bed, history }: World, stacks: string[], calmAt: number, now: number): number | null {
  const orders = history.orders.filter(({ stack }) => stacks.includes(stack));
  const failed = orders.filter(({ outcome }) => outcome !== 'acknowledged');
  const since = failed.reduce((latest, { end }) => Math.max(latest, end), calmAt);
  const fresh = orders.filter(({ at }) => now - at < SERVED_MS);
  const paths = new Set(fresh.map(({ client, stack, way }) => `${client} ${stack} ${way}`));
  const isEach = paths.size === (bed.hosts().length + 1) * stacks.length * 2;
  return now - since > SERVED_MS && isEach ? since : null;
}

export async function lookAt(world: World, host: Host, calmAt: number): Promise<Look> {
  const [at, hosts] = [Date.now(), world.bed.hosts()];
  const engines = await Promise.all(hosts.map((one) => engineOf(world, one)));
  const containers = engines.flatMap((engine) => engine.containers);
  const status = await dataOf(host, 'status');
  const [facts, items] = [{} as Look['facts'], {} as Look['items']];
  const meant: string[] = [];
  facts.proxy = [...new Set(engines.map(({ proxy }) => proxy))].join(' and ');
  for (const stack of STACKS) {
    const tasksOf = (service: string) =>
      containers.filter(({ task }) => task.startsWith(`${stack}_${service}`));
    const isStopped = status?.stopped?.includes(`${stack}_web`) && tasksOf('').length === 0;
    facts[`runs:${stack}`] = isStopped ? 'no' : 'yes';
    if (isStopped) continue;
    meant.push(stack);
    const shop = await shopOf(host, stack);
    if (!shop) continue;
    Object.assign(items, { [`${stack}_db`]: shop.rows, [`${stack}_uploads`]: shop.files });
    Object.assign(facts, {
      [`release:${stack}`]: shop.release,
      [`token:${stack}`]: shop.token,
      [`replicas:${stack}`]: `${tasksOf('web').length}`,
      [`home:${stack}`]: tasksOf('db')[0]?.host ?? 'none',
    });
  }
  const isRead = meant.every((stack) => `${stack}_db` in items);
  return {
    ...{ at, items, containers },
    facts: { ...facts, ...(await meshFacts(hosts, meant)) },
    servesSince: isRead ? servedSince(world, meant, calmAt, at) : null,
    troubles: await problemsOf(world, at),
    volumes: engines.flatMap(({ volumes }) => volumes),
    agents: engines.map(({ agent }) => agent),
  };
}
