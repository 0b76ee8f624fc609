// Looks at the mesh from outside: by requests, `--json`, and the engines of the hosts.
import { readFileSync } from 'node:fs';
import { type Host, ok } from '../hosts/bed.ts';
import { visit } from '../hosts/public/visitor.ts';
import { cli } from '../hosts/scenario.ts';
import { type Look, type Order, PORTS, STACKS } from './history.ts';
import { toldOf } from './watch.ts';
import type { World } from './world.ts';

/** All orders of this time must be acknowledged. Each client tries each way twice in it, and the outside one each host. */
const SERVED_MS = 9_000;

/** Returns the `data` of a command; undefined if it has none. */
async function dataOf(host: Host, ...words: string[]) {
  const { out } = await cli(host, ...words, '--json');
  return out.startsWith('{') ? JSON.parse(out).data : undefined;
}

async function engineOf({ bed }: World, { index, name: host }: Host) {
  const lines = async (...words: string[]) =>
    ok(await bed.docker(index, ...words))
      .split('\n')
      .filter(Boolean);
  const format = '{{.State}} {{.Label "shoal.service"}} {{.Label "shoal.task"}}';
  const containers = (await lines('ps', '--format', format)).map((line) => {
    const [state = '', service = '', slot = ''] = line.split(' ');
    return { host, state, task: slot && `${service}.${slot.split('.').at(-1)}` };
  });
  const status = readFileSync(`/proc/${bed.agentPid(index)}/status`, 'utf8');
  return {
    containers,
    volumes: (await lines('volume', 'ls', '--quiet')).map((name) => ({ host, name })),
    agent: { host, megabytes: Math.round(Number(/RssAnon:\s+(\d+)/.exec(status)?.[1]) / 1024) },
  };
}

async function shopOf({ address }: Host, stack: string) {
  const asked = visit(address, `http://${stack}.test:${PORTS[stack]}/orders`, {
    signal: AbortSignal.timeout(5_000),
  });
  const shop: { items: string[]; release: string; token: string } | null = await asked
    .then(({ text }) => JSON.parse(text))
    .catch(() => null);
  return shop;
}

async function meshFacts(host: Host): Promise<Record<string, string>> {
  const facts: Record<string, string> = {};
  for (const { name, state, labels, availability } of (await dataOf(host, 'hosts')) ?? [])
    if (state !== 'left')
      Object.assign(facts, {
        [`label:${name}`]: labels.rack ?? 'none',
        [`availability:${name}`]: availability,
      });
  const [network] = (await dataOf(host, 'network', 'ls')) ?? [];
  return network ? { ...facts, traffic: network.traffic } : facts;
}

/** Returns since when all orders to these stacks were acknowledged, if that is long enough. */
function servedSince(orders: Order[], stacks: string[], calmAt: number, now: number): number | null {
  const failed = orders.filter(({ stack, outcome }) => outcome !== 'acknowledged' && stacks.includes(stack));
  const since = failed.reduce((latest, { end }) => Math.max(latest, end), calmAt);
  return now - since > SERVED_MS ? since : null;
}

export async function lookAt(world: World, host: Host, calmAt: number): Promise<Look> {
  const at = Date.now();
  const engines = await Promise.all(world.bed.hosts().map((one) => engineOf(world, one)));
  const containers = engines.flatMap((engine) => engine.containers);
  const status = await dataOf(host, 'status');
  const [facts, items] = [await meshFacts(host), {} as Look['items']];
  const meant: string[] = [];
  for (const stack of STACKS) {
    const tasksOf = (service: string) =>
      containers.filter(({ task }) => task.startsWith(`${stack}_${service}`));
    const isStopped = status?.stopped?.includes(`${stack}_web`) && tasksOf('').length === 0;
    facts[`runs:${stack}`] = isStopped ? 'no' : 'yes';
    if (isStopped) continue;
    meant.push(stack);
    const shop = await shopOf(host, stack);
    if (!shop) continue;
    const second = await visit(host.address, `http://www.${stack}.test/none`).catch(() => null);
    items[stack] = shop.items;
    Object.assign(facts, {
      [`release:${stack}`]: shop.release,
      [`token:${stack}`]: shop.token,
      [`replicas:${stack}`]: `${tasksOf('web').length}`,
      [`home:${stack}`]: tasksOf('db')[0]?.host ?? 'none',
      [`www:${stack}`]: second?.headers['x-web'] ? 'yes' : 'no',
    });
  }
  const isRead = meant.every((stack) => stack in items);
  return {
    ...{ at, items, facts, containers },
    servesSince: isRead ? servedSince(world.history.orders, meant, calmAt, at) : null,
    troubles: ((await dataOf(host, 'alerts')) ?? []).map(toldOf),
    isMixed: world.older.size > 0,
    volumes: engines.flatMap(({ volumes }) => volumes),
    agents: engines.map(({ agent }) => agent),
  };
}
