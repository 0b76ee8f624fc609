// A week's accidents of examples/shop, while customers order all the time. The tests are the steps of one
// story, in order. SHOAL_TEST_AWAY_SECONDS sets for how long an agent is stopped. deploy/bad-releases.test.ts
// has the updates that fail.
import { setTimeout as pause } from 'node:timers/promises';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { type Customers, failuresOf, startCustomers } from '../../hosts/apps/customers.ts';
import { copyExample, type Example } from '../../hosts/apps/examples.ts';
import {
  hostsWithoutData,
  lostOrders,
  proxiesOf,
  release,
  SHOP_APPS,
  untilAllReached,
  untilRunning,
} from '../../hosts/apps/shop.ts';
import { type Bed, ok, raiseBed, until } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { tell } from '../../hosts/mesh.ts';
import { HEAL_MS, untilAllAlive } from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { countOnWire } from '../../hosts/wire.ts';

const ready = available();
if (!ready.ok) console.warn(`left out: the shop's story, because ${ready.why}`);

const AGENT_AWAY_MS = 1_000 * Number(process.env.SHOAL_TEST_AWAY_SECONDS ?? 20);

let bed: Bed;
let shop: Example;
let customers: Customers;

const shoal = (...args: string[]): Promise<string> => tell(bed.host(1), ...args);
const join = async (index: number): Promise<string> =>
  tell(bed.host(index), 'join', await shoal('invite', '--yes'));
const reachesAll = (replicas = 3): Promise<void> => untilAllReached(bed, customers, replicas);
const runsOn = async (index: number, service: string): Promise<boolean> =>
  (await running(bed, service)).some(({ host }) => host === index);
const untilThirdHasItsShare = () =>
  until(
    'a replica moves to h3',
    HEAL_MS,
    async () => (await runsOn(3, 'shop_app')) && untilRunning(bed, 'shop_app', 3),
  );

async function withoutFailure(action: () => Promise<unknown>): Promise<void> {
  expect(failuresOf(await customers.during(action))).toEqual([]);
}

/** Runs an action, and checks that every nginx is still the same process, except on the host `except`. */
async function withSameProxies(action: () => Promise<unknown>, except?: number): Promise<void> {
  await untilRunning(bed, 'shop_web', 2);
  const kept = (await proxiesOf(bed)).filter(({ host }) => host !== except);
  expect(kept).not.toEqual([]);
  await action();
  expect(await proxiesOf(bed)).toEqual(expect.arrayContaining(kept));
}

/** Runs an action that customers and nginx must not notice. */
const unnoticed = (action: () => Promise<unknown>, except?: number): Promise<void> =>
  withSameProxies(() => withoutFailure(action), except);

async function scaleTo(replicas: number): Promise<void> {
  await shoal('scale', `shop_app=${replicas}`);
  await untilRunning(bed, 'shop_app', replicas);
}

async function crash(services: string[]): Promise<void> {
  for (const service of services) {
    const [victim] = await running(bed, service);
    ok(await bed.docker(victim!.host, 'kill', victim!.id));
  }
  await customers.untilServed();
  await reachesAll();
}

describe.skipIf(!ready.ok)('the shop', () => {
  beforeAll(async () => {
    bed = await raiseBed({
      name: 'long-shop',
      hosts: 3,
      agents: true,
      flags: ['--rebalance', 'on'],
      apps: SHOP_APPS,
    });
    await shoal('init', '--no-encrypt');
    await join(2);
    shop = copyExample(bed, 'shop');
    await shop.deploy();
    customers = startCustomers([bed.host(1), bed.host(2)], { everyMs: 100 });
  });
  afterEach(async () => expect(await lostOrders(bed.host(1), customers.orders)).toEqual([]));
  afterAll(async () => {
    await customers?.stop();
    await bed?.down();
  });

  it('serves on two hosts once the deploy has ended, and each nginx reaches all three replicas', async () => {
    await reachesAll();
    expect(failuresOf(customers.orders)).toEqual([]);
  });

  it('fails no order in an update', () =>
    unnoticed(async () => {
      await release(shop, '2');
      await reachesAll();
      expect(customers.orders.findLast(({ receipt }) => receipt)?.receipt?.version).toBe('2');
    }));

  it('serves again after a crash of a replica, the database and the cache', () =>
    withSameProxies(() => crash(['shop_app', 'shop_db', 'shop_cache'])));

  it('fails no order while it scales up and down', () =>
    unnoticed(async () => {
      for (const replicas of [4, 1, 3]) await scaleTo(replicas);
      await reachesAll();
    }));

  it('fails no order while a third host joins and gets its share', () =>
    withoutFailure(async () => {
      await join(3);
      await untilAllAlive(bed);
      await untilThirdHasItsShare();
      customers.entries = bed.hosts();
      await reachesAll();
    }));

  it('fails no order while encryption is turned on and off', () =>
    withoutFailure(async () => {
      const ordersOnWire = () =>
        countOnWire(bed, 'POST /orders', () => customers.during(async () => undefined));
      await shoal('network', 'encrypt', 'on');
      expect(await ordersOnWire()).toBe(0);
      await shoal('network', 'encrypt', 'off');
      expect(await ordersOnWire()).toBeGreaterThan(0);
    }));

  it('serves again after the loss of the third host', () =>
    withSameProxies(async () => {
      expect(await hostsWithoutData(bed)).toContainEqual(bed.host(3));
      customers.entries = [bed.host(1), bed.host(2)];
      await bed.kill(3);
      await customers.untilServed();
      await reachesAll();
    }, 3));

  it('fails no order while that host returns', () =>
    withoutFailure(async () => {
      await bed.raise(3);
      await untilThirdHasItsShare();
      customers.entries = bed.hosts();
      await reachesAll();
    }));

  it('fails no order while that host is drained', () =>
    unnoticed(async () => {
      await shoal('host', 'drain', 'h3');
      expect(await runsOn(3, 'shop_app')).toBe(false);
      await reachesAll();
    }, 3));

  it("fails no order while the agent of the database's host is stopped", async () => {
    const [database] = await running(bed, 'shop_db');
    await unnoticed(async () => {
      await bed.stopAgent(database!.host);
      await pause(AGENT_AWAY_MS);
      await bed.startAgent(database!.host);
      await untilAllAlive(bed);
      await reachesAll();
    });
    expect(await running(bed, 'shop_db')).toEqual([database]);
  });

  it('serves again after a power loss of all hosts', async () => {
    await Promise.all(bed.hosts().map(({ index }) => bed.kill(index)));
    await Promise.all(bed.hosts().map(({ index }) => bed.raise(index)));
    await customers.untilServed();
    await reachesAll();
  });

  it('reaches all three replicas by an nginx that started while none of them ran', async () => {
    shop.edit(
      'compose.yml',
      'replicas: 3',
      'replicas: 3\n      placement: {constraints: [node.labels.app == yes]}',
    );
    const label = (...words: string[]) =>
      Promise.all(bed.hosts().map(({ name }) => shoal('host', 'label', name, ...words)));
    await label('app=yes');
    await shop.deploy();
    await scaleTo(0);
    await label('app=no');
    await shoal('scale', '--detach', 'shop_app=3');
    await shoal('restart', 'shop_web');
    expect(await running(bed, 'shop_app')).toEqual([]);
    await withSameProxies(async () => {
      shop.edit('compose.yml', /\n *placement: .*/, '');
      await shop.deploy();
      await customers.untilServed();
      await reachesAll();
    });
  });

  it('with endpoint_mode: vip, also reaches replicas that are added later', async () => {
    shop.edit('compose.yml', 'replicas: 3', 'replicas: 3\n      endpoint_mode: vip');
    await withoutFailure(async () => {
      await shop.deploy();
      // nginx asks for a name only at its start.
      await shoal('restart', 'shop_web');
    });
    await unnoticed(async () => {
      await scaleTo(4);
      await reachesAll(4);
      await scaleTo(2);
      await reachesAll(2);
    });
  });
});
