// examples/shop runs under the real Docker Compose, and shoal replaces it. `npm test long volumes` has the
// failures.
import { expect, it, onTestFinished } from 'vitest';
import { startCustomers } from '../../hosts/apps/customers.ts';
import { copyExample } from '../../hosts/apps/examples.ts';
import { lostOrders, SHOP_APPS } from '../../hosts/apps/shop.ts';
import { compose, composeAvailable, livesOf, projectOf } from '../../hosts/compose.ts';
import { measured, mesh, timed } from '../../hosts/scenario.ts';

const ready = await composeAvailable();
if (!ready.ok) console.warn(`left out: the replacement of a Compose project, because ${ready.why}`);

it.skipIf(!ready.ok)(
  'the shop moves from Compose to shoal: no order is lost, and never two write',
  async () => {
    const bed = await mesh('e2e-replace', 1, { apps: SHOP_APPS });
    onTestFinished(() => bed.down());
    const shop = copyExample(bed, 'shop');
    // Compose cannot give one port to two replicas.
    await compose(bed, 1, shop.folder, 'up', '--detach', '--scale', 'web=1');
    const customers = startCustomers(bed.hosts(), { everyMs: 100 });
    onTestFinished(() => customers.stop());
    await customers.untilServed();

    measured('shoal deploy --replace-compose', await timed(() => shop.deploy('--replace-compose')));
    await customers.untilServed();
    await customers.stop();
    const served = customers.orders.filter(({ receipt }) => receipt).map(({ sentAt }) => sentAt);
    measured(
      'the longest time without an order',
      Math.max(...served.map((at, i) => at - (served[i - 1] ?? at))),
    );
    expect(await lostOrders(bed.host(1), customers.orders)).toEqual([]);

    const old = await projectOf(bed, 1, 'shop');
    expect(Object.values(old).map(({ running, policy }) => [running, policy])).toEqual(
      Array(7).fill([false, 'no']),
    );
    const ends = ['web-1', 'app-1', 'db-1'].map((name) => old[`shop-${name}`]!.endedAt);
    expect(ends).toEqual(ends.toSorted());
    for (const service of ['db', 'cache']) {
      const tasks = Object.values(await livesOf(bed, 1, `shoal.service=shop_${service}`));
      expect(tasks.map(({ running }) => running)).toEqual([true]);
      expect(tasks[0]?.startedAt).toBeGreaterThan(old[`shop-${service}-1`]!.endedAt);
    }
  },
);
