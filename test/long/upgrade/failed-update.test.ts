// A mesh of release 0.8 is upgraded host by host while the last release of its shop has failed, and customers
// order all the time. Each test goes on where the last has ended.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { RELEASE_LEVEL } from '../../../protocol/membership/verdict/level.ts';
import { type Customers, failuresOf, startCustomers } from '../../hosts/apps/customers.ts';
import { copyExample, type Example } from '../../hosts/apps/examples.ts';
import { lostOrders, release, SHOP_APPS, untilAllReached, writeVersion } from '../../hosts/apps/shop.ts';
import { breakImport } from '../../hosts/apps/shop-faults.ts';
import { type Bed, ok, raiseBed, until } from '../../hosts/bed.ts';
import { type Container, containersOf, running } from '../../hosts/containers.ts';
import { api, freeName, HEAL_MS } from '../../hosts/scenario.ts';
import { formReleasedMesh, prepareRelease, shoalOf, upgradeHost } from './released.ts';

const ready = await prepareRelease();
if (!ready.ok) console.warn(`left out: the upgrade after a failed update, because ${ready.why}`);

const REPLICAS = 3;

describe.skipIf(!ready.ok)('a shop whose update has failed under 0.8', () => {
  let bed: Bed;
  let shop: Example;
  let customers: Customers;
  /** the containers of the last good release */
  let good: Container[];

  async function serving(): Promise<Container[]> {
    const all = await containersOf(bed);
    return all.filter((container) => container.running && container.task.startsWith('shop_'));
  }

  /** No order may fail during the action, and each good container must still run afterwards. */
  async function expectUndisturbed(action: () => Promise<void>): Promise<void> {
    const orders = await customers.during(action);
    expect(failuresOf(orders)).toEqual([]);
    expect(await serving()).toEqual(expect.arrayContaining(good));
  }

  beforeAll(async () => {
    bed = await raiseBed({ name: freeName('e2e-failed'), hosts: 2, apps: SHOP_APPS });
    await formReleasedMesh(bed);
    shop = copyExample(bed, 'shop');
    ok(await shop.run(shoalOf(), 'deploy', '--timeout', '5m'));
    customers = startCustomers(bed.hosts(), { everyMs: 200 });
    await untilAllReached(bed, customers, REPLICAS);
    good = await serving();
    expect(good).toHaveLength(7);
    writeVersion(shop, '2');
    breakImport(shop);
    const failed = await shop.run(shoalOf(), 'deploy', '--timeout', '5m');
    expect(failed).toMatchObject({ code: 1, stderr: expect.stringContaining("No module named 'payments'") });
  });

  afterAll(async () => {
    await customers?.stop();
    await bed?.down();
  });

  it.each([1, 2])('keeps its containers and fails no order when h%i is upgraded', (index) =>
    expectUndisturbed(async () => {
      await upgradeHost(bed, index);
      await untilAllReached(bed, customers, REPLICAS);
    }),
  );

  it('does the same when the failed files are deployed again', () =>
    expectUndisturbed(async () => {
      expect((await api(bed.host(1)).call('GET /ping', {})).data.meshLevel).toBe(RELEASE_LEVEL);
      expect(await shop.run('shoal', 'deploy', '--timeout', '5m')).toMatchObject({ code: 1 });
    }));

  it('replaces a lost replica with the release that worked', async () => {
    const lost = good.find(({ task }) => task === `shop_app.${REPLICAS}`)!;
    ok(await bed.docker(lost.host, 'rm', '--force', lost.id));
    await until('all replicas run the good image', HEAL_MS, async () => {
      const replicas = await running(bed, 'shop_app');
      return replicas.filter(({ image }) => image === lost.image).length === REPLICAS;
    });
    await untilAllReached(bed, customers, REPLICAS);
  });

  it('takes the repaired release, and has lost no order', async () => {
    expect(failuresOf(await customers.during(() => release(shop, '3')))).toEqual([]);
    const later = await customers.during(async () => {});
    expect(new Set(later.map(({ receipt }) => receipt?.version))).toEqual(new Set(['3']));
    expect(await lostOrders(bed.host(1), customers.orders)).toEqual([]);
  });
});
