// examples/shop on three hosts, with real nginx, Python, PostgreSQL and Redis. `shop.test.ts` has the whole story.
import { expect, it, onTestFinished } from 'vitest';
import { failuresOf, startCustomers } from '../../hosts/apps/customers.ts';
import { copyExample } from '../../hosts/apps/examples.ts';
import {
  hostsWithoutData,
  lostOrders,
  proxiesOf,
  release,
  SHOP_APPS,
  untilAllReached,
} from '../../hosts/apps/shop.ts';
import { breakMigration, crashAfter, failuresBesideCrashes } from '../../hosts/apps/shop-faults.ts';
import { type Container, running } from '../../hosts/containers.ts';
import { tell } from '../../hosts/mesh.ts';
import { mesh } from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { countOnWire } from '../../hosts/wire.ts';

const ready = available();
if (!ready.ok) console.warn(`left out: the shop on real hosts, because ${ready.why}`);

const imagesOf = (containers: Container[]) => new Set(containers.map(({ image }) => image));

it.skipIf(!ready.ok)(
  'the shop outlasts bad releases, fails no order in an update or while encryption is turned on and off, and serves again after the loss of a host',
  async () => {
    const bed = await mesh('e2e-shop', 3, { apps: SHOP_APPS });
    onTestFinished(() => bed.down());
    const shop = copyExample(bed, 'shop');
    await shop.deploy();
    const customers = startCustomers(bed.hosts());
    onTestFinished(() => customers.stop());
    await untilAllReached(bed, customers, 3);
    const proxies = await proxiesOf(bed);

    const former = await running(bed, 'shop_app');
    const expectRefused = async (cause: string): Promise<void> => {
      const { code, stderr } = await shop.run(
        'shoal',
        'deploy',
        '--build',
        '--monitor',
        '1m',
        '--timeout',
        '5m',
      );
      expect([code, stderr]).toEqual([1, expect.stringContaining(cause)]);
      const story = `${stderr}\n${await tell(bed.host(1), 'events', 'shop')}`;
      expect(await running(bed, 'shop_app'), story).toEqual(expect.arrayContaining(former));
    };
    const inUpdate = await customers.during(async () => {
      breakMigration(shop);
      await expectRefused('"baskets" does not exist');
      expect(imagesOf(await running(bed, 'shop_app'))).toEqual(imagesOf(former));
      shop.revert('app/migrate.py');
      crashAfter(shop, 5);
      await expectRefused('the licence has expired');
      await release(shop, '2');
    });
    expect(await failuresBesideCrashes(bed.host(1), inUpdate)).toEqual([]);
    expect([inUpdate[0]?.receipt?.version, inUpdate.at(-1)?.receipt?.version]).toEqual(['1', '2']);
    expect(await proxiesOf(bed)).toEqual(proxies);

    const ordersOnWire = () =>
      countOnWire(bed, 'POST /orders', () => customers.during(async () => undefined));
    const inChangeover = await customers.during(async () => {
      await tell(bed.host(1), 'network', 'encrypt', 'on');
      expect(await ordersOnWire()).toBe(0);
      await tell(bed.host(1), 'network', 'encrypt', 'off');
      expect(await ordersOnWire()).toBeGreaterThan(0);
    });
    expect(failuresOf(inChangeover)).toEqual([]);

    const replicas = await running(bed, 'shop_app');
    const lost = (await hostsWithoutData(bed)).find(({ index }) =>
      replicas.some(({ host }) => host === index),
    )!;
    customers.entries = bed.hosts().filter(({ index }) => index !== lost.index);
    await bed.kill(lost.index);
    await customers.untilServed();
    await untilAllReached(bed, customers, 3);
    expect(await proxiesOf(bed)).toEqual(
      expect.arrayContaining(proxies.filter(({ host }) => host !== lost.index)),
    );
    expect(await lostOrders(customers.entries[0]!, customers.orders)).toEqual([]);
  },
);
