/**
 * Measures examples/shop as its customers see it, beside Swarm, and a service's address beside the
 * container's own.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { failuresOf, startCustomers } from '../hosts/apps/customers.ts';
import { copyExample, type Example } from '../hosts/apps/examples.ts';
import { release, untilRunning } from '../hosts/apps/shop.ts';
import { type Bed, BUSYBOX_IMAGE, ok, until } from '../hosts/bed.ts';
import { running } from '../hosts/containers.ts';
import { tell } from '../hosts/mesh.ts';
import { deploy, HEAL_MS, untilAllAlive } from '../hosts/scenario.ts';
import { connections } from './connections.ts';
import { type Figures, secondsSince } from './figures.ts';
import { endOn, serve, takeTurns, WIRED_MS } from './meter.ts';
import { shoalWith } from './peers/shoal.ts';
import { deployShopOnSwarm, spreadShopOnSwarm } from './peers/shop-swarm.ts';
import { swarm } from './peers/swarm.ts';

const ORDERS = 10_000;
/** An order that takes longer counts as failed when a host is lost. */
const TIMEOUT_MS = 1_000;
/** The shop serves again once no order has failed for so long. */
const CALM_MS = 5_000;
/** The host that loses its power. The first host has the data. */
const LOST = 3;

export async function apps(bed: Bed, runs: number, figures: Figures): Promise<void> {
  const shop = copyExample(bed, 'shop');
  await swarm.up(bed);
  await deployShopOnSwarm(bed, shop.folder);
  for (let round = 1; round <= runs; round++) {
    await spreadShopOnSwarm(bed, LOST);
    figures.add('swarm_shop_serves_after_loss', 's', await servesAfterLoss(bed));
    await bed.raise(LOST);
  }
  await swarm.down(bed);

  await shoalWith().up(bed);
  await addressBesideDirect(bed, runs, figures);
  await connections(bed, runs, figures);
  for (const image of ['postgres:15', 'redis:7'])
    shop.edit('compose.yml', `image: ${image}`, `$&\n    deploy: ${JSON.stringify(on('h1'))}`);
  await shop.deploy();
  figures.add('shop_failed_in_update', `of_${ORDERS}`, await failedInUpdates(bed, shop));
  for (let round = 1; round <= runs; round++) {
    await spreadShop(bed);
    figures.add('shop_serves_after_loss', 's', await servesAfterLoss(bed));
    await bed.raise(LOST);
  }
}

const on = (host: string) => ({ placement: { constraints: [`node.hostname == ${host}`] } });

async function addressBesideDirect(bed: Bed, runs: number, figures: Figures): Promise<void> {
  const end = (host: string) => ({ image: BUSYBOX_IMAGE, pull_policy: 'never', deploy: on(host) });
  await deploy(bed, 1, 'ends', JSON.stringify({ services: { client: end('h1'), server: end('h2') } }));
  await sleep(WIRED_MS);
  const [from, to] = [await endOn(bed.host(1), 'shoal'), await endOn(bed.host(2), 'shoal')];
  const [client] = await running(bed, 'ends_client');
  const address = ok(await bed.docker(1, 'exec', client!.id, 'lookup', 'server'));
  if (address === to.address)
    throw new Error(`the name server answers ${address}, the container's own address`);
  const direct = { name: 'direct', bed, from, to };
  const close = await serve(direct);
  await takeTurns(figures, runs, { ...direct, name: 'address', to: { ...to, address } }, direct);
  await close();
  await tell(bed.host(1), 'rm', '--stack', 'ends');
}

/** Updates the app again and again until enough orders were sent, and returns how many of them failed. */
async function failedInUpdates(bed: Bed, shop: Example): Promise<number> {
  const customers = startCustomers(bed.hosts(), { everyMs: 3, atOnce: 8 });
  try {
    for (let version = 2; customers.orders.length < ORDERS; version++) await release(shop, `${version}`);
  } finally {
    await customers.stop();
  }
  const failures = failuresOf(customers.orders.slice(0, ORDERS));
  for (const failure of failures) console.error(`shop_failed_in_update: ${failure}`);
  return failures.length;
}

/**
 * Gives the host that will be lost a replica, if it has none. A new replica goes to the host with the fewest.
 */
async function spreadShop(bed: Bed): Promise<void> {
  await untilAllAlive(bed);
  const hasReplica = async () => (await untilRunning(bed, 'shop_app', 3)).some(({ host }) => host === LOST);
  await until(`h${LOST} runs a replica`, HEAL_MS, async () => {
    if (await hasReplica()) return true;
    for (const replicas of [1, 3]) await tell(bed.host(1), 'scale', `shop_app=${replicas}`);
    return false;
  });
}

/**
 * Returns the seconds from a host's power loss until the last order that fails is sent. Orders go to the
 * other hosts.
 */
async function servesAfterLoss(bed: Bed): Promise<number | 'never'> {
  const entries = bed.hosts().filter(({ index }) => index !== LOST);
  const customers = startCustomers(entries, { everyMs: 20, timeoutMs: TIMEOUT_MS });
  try {
    await customers.untilServed();
    const lostAt = performance.now();
    await bed.kill(LOST);
    const lastFailure = () =>
      Math.max(lostAt, customers.orders.findLast(({ failure }) => failure)?.sentAt ?? 0);
    const isCalm = () => secondsSince(lastFailure()) * 1000 > CALM_MS + TIMEOUT_MS;
    return await until('the shop serves', HEAL_MS, isCalm).then(
      () => (lastFailure() - lostAt) / 1000,
      () => 'never' as const,
    );
  } finally {
    await customers.stop();
  }
}
