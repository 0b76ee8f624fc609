// examples/shop on the hosts of a bed: its containers, its updates, and checks of what its customers were
// told.
import { z } from 'zod';
import { type Bed, type Host, until } from '../bed.ts';
import { type Container, running } from '../containers.ts';
import { visit } from '../public/visitor.ts';
import { HEAL_MS } from '../run.ts';
import { type Customers, failuresOf, type Order, SHOP_URL } from './customers.ts';
import type { Example } from './examples.ts';
import type { App } from './recipes.ts';

export const SHOP_APPS: readonly App[] = ['nginx', 'python', 'postgres', 'redis'];

/** Gives the app its code of examples/, with another version. */
export function writeVersion(shop: Example, version: string): void {
  for (const file of ['app/shop.py', 'app/migrate.py']) shop.revert(file);
  shop.edit('app/shop.py', /^VERSION = .*/m, `VERSION = "${version}"`);
}

/** Changes one line of the app, and deploys it. */
export async function release(shop: Example, version: string): Promise<void> {
  writeVersion(shop, version);
  await shop.deploy('--build');
}

/** Lists the hosts that run neither PostgreSQL nor Redis. */
export async function hostsWithoutData(bed: Bed): Promise<Host[]> {
  const data = [...(await running(bed, 'shop_db')), ...(await running(bed, 'shop_cache'))];
  return bed.hosts().filter(({ index }) => !data.some(({ host }) => host === index));
}

/** Waits until exactly `count` containers of a service run, and returns them. */
export function untilRunning(bed: Bed, service: string, count: number): Promise<Container[]> {
  return until(`${count} containers of ${service} run`, HEAL_MS, async () => {
    const found = await running(bed, service);
    return found.length === count ? found : undefined;
  });
}

/** Lists each running nginx with its host and its start, so that a new or restarted one differs. */
export async function proxiesOf(bed: Bed): Promise<{ host: number; start: string }[]> {
  const found = (await running(bed, 'shop_web')).map(async ({ host, id }) => {
    const { stdout } = await bed.docker(host, 'inspect', '--format', '{{.Id}} {{.State.StartedAt}}', id);
    return { host, start: stdout.trim() };
  });
  return (await Promise.all(found)).toSorted((a, b) => a.start.localeCompare(b.start));
}

/** Waits until both nginx have passed new orders to each of `count` replicas of the app. */
export async function untilAllReached(bed: Bed, { orders }: Customers, count: number): Promise<void> {
  await untilRunning(bed, 'shop_web', 2);
  await untilRunning(bed, 'shop_app', count);
  const first = orders.length;
  const counts = (): Record<string, number> => {
    const ways = orders
      .slice(first)
      .flatMap(({ receipt }) => (receipt ? `${receipt.proxy} to ${receipt.replica}` : []));
    return Object.fromEntries([...Map.groupBy(ways, (way) => way)].map(([way, all]) => [way, all.length]));
  };
  const isComplete = async (): Promise<boolean> => {
    const [proxies, replicas] = [await running(bed, 'shop_web'), await running(bed, 'shop_app')];
    const ways = proxies.flatMap((from) =>
      replicas.map((to) => `${from.id.slice(0, 12)} to ${to.id.slice(0, 12)}`),
    );
    const seen = counts();
    return ways.length === 2 * count && ways.every((way) => (seen[way] ?? 0) >= 3);
  };
  await until('', HEAL_MS, isComplete).catch((cause) => {
    const told = `${JSON.stringify(counts())}; last failure: ${failuresOf(orders.slice(first)).at(-1)}`;
    throw new Error(`not each nginx reaches ${count} replicas: ${told}`, { cause });
  });
}

const stored = z.object({ orders: z.record(z.string(), z.string()) });

/** Returns the item of each order that the shop has, by its number. */
export const storedItems = async (entry: Host): Promise<Record<string, string>> =>
  stored.parse(JSON.parse((await visit(entry.address, SHOP_URL)).text)).orders;

/** Lists the acknowledged orders that the shop does not have under their number. */
export async function lostOrders(entry: Host, orders: readonly Order[]): Promise<Order[]> {
  const acknowledged = orders.filter(({ receipt }) => receipt !== undefined);
  if (acknowledged.length === 0) throw new Error('the shop has acknowledged no order');
  const kept = await storedItems(entry);
  return acknowledged.filter(({ receipt, item }) => kept[`${receipt?.order}`] !== item);
}
