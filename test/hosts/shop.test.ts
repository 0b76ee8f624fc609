// examples/shop on three hosts, with real nginx, Python, PostgreSQL and Redis. `npm test long apps` has the whole story.
import { expect, it, onTestFinished } from 'vitest';
import { failuresOf, startCustomers } from './apps/customers.ts';
import { copyExample } from './apps/examples.ts';
import { hostsWithoutData, lostOrders, proxiesOf, release, SHOP_APPS, untilAllReached } from './apps/shop.ts';
import { running } from './containers.ts';
import { mesh } from './scenario.ts';
import { available } from './setup.ts';

const ready = available();
if (!ready.ok) console.warn(`left out: the shop on real hosts, because ${ready.why}`);

it.skipIf(!ready.ok)(
  'the shop fails no order in an update, and serves again after the loss of a host',
  async () => {
    const bed = await mesh('e2e-shop', 3, { apps: SHOP_APPS });
    onTestFinished(() => bed.down());
    const shop = copyExample(bed, 'shop');
    await shop.deploy();
    const customers = startCustomers(bed.hosts());
    onTestFinished(() => customers.stop());
    await untilAllReached(bed, customers, 3);
    const proxies = await proxiesOf(bed);

    const inUpdate = await customers.during(() => release(shop, '2'));
    expect(failuresOf(inUpdate)).toEqual([]);
    expect([inUpdate[0]?.receipt?.version, inUpdate.at(-1)?.receipt?.version]).toEqual(['1', '2']);
    expect(await proxiesOf(bed)).toEqual(proxies);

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
