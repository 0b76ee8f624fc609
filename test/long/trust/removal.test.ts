// The host that has deployed nginx, an app and PostgreSQL is removed: the shop serves on, and the host can do nothing more (rule T2).
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Customers, failuresOf, startCustomers } from '../../hosts/apps/customers.ts';
import { copyExample } from '../../hosts/apps/examples.ts';
import { lostOrders, SHOP_APPS } from '../../hosts/apps/shop.ts';
import { type Bed, ok, until } from '../../hosts/bed.ts';
import { containersOf, running } from '../../hosts/containers.ts';
import { tell } from '../../hosts/mesh.ts';
import { run } from '../../hosts/run.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { joinAfterRemoval, untilLeft } from './removed.ts';

const LATER = 'set-after-the-removal';
const INTRUDER = 'services: { web: { image: shoal/web:test } }';
const GLOBAL =
  'services: { web: { image: shoal/web:test, stop_grace_period: 1s, deploy: { mode: global } } }';

describe.skipIf(!available().ok)('a removed host', () => {
  let bed: Bed;
  let customers: Customers;
  let ownInvite: string;
  let starts: string[];

  const shoal = (index: number, ...args: string[]) => tell(bed.host(index), ...args);
  const cli = (index: number, ...args: string[]) => scene.cli(bed.host(index), ...args);
  const file = (text: string): string => {
    const path = join(bed.host(2).dir, 'content');
    writeFileSync(path, text);
    return path;
  };
  const startsOfShop = async (): Promise<string[]> => {
    const all = (await containersOf(bed)).filter(({ task, running }) => running && task.startsWith('shop_'));
    const found = all.map(({ host, id }) =>
      bed.docker(host, 'inspect', '-f', '{{.Id}} {{.State.StartedAt}}', id),
    );
    return (await Promise.all(found)).map((one) => ok(one)).toSorted();
  };
  const hasLater = async (index: number) =>
    (await run(['grep', '-rq', LATER, bed.host(index).dataDir])).code === 0;
  const stateOfFirst = async () =>
    (await scene.hostsAt(bed.host(2))).find(({ name }) => name === 'h1')?.state;

  beforeAll(async () => {
    bed = await scene.mesh('removal', 3, { apps: SHOP_APPS });
    await shoal(1, 'host', 'drain', 'h1');
    await copyExample(bed, 'shop').deploy();
    ownInvite = await shoal(1, 'invite');
    customers = startCustomers([bed.host(2), bed.host(3)], { everyMs: 200 });
    await customers.untilServed();
    starts = await startsOfShop();
    expect(starts).toHaveLength(7);
  });

  afterAll(async () => {
    await customers?.stop();
    await bed?.down();
  });

  it('changes nothing and learns nothing after the heal of a partition, also when the others have restarted', async () => {
    const first = customers.orders.length;
    await bed.partition([[1], [2, 3]]);
    await until('h1 has failed', scene.HEAL_MS, async () => (await stateOfFirst()) === 'failed');
    await shoal(2, 'host', 'remove', 'h1');
    await shoal(2, 'config', 'set', 'later', file(LATER));
    await scene.deploy(bed, 1, 'intruder', INTRUDER, '--detach');
    await cli(1, 'rm', 'shop_web');
    expect((await scene.servicesAt(bed.host(1))).map(({ name }) => name)).toEqual(
      expect.not.arrayContaining(['shop_web']),
    );
    expect(failuresOf(customers.orders.slice(first))).toEqual([]);
    await Promise.all([2, 3].map((index) => bed.stopAgent(index).then(() => bed.startAgent(index))));
    await bed.healAll();
    await untilLeft(bed.host(1));

    for (const index of [2, 3]) {
      const names = (await scene.servicesAt(bed.host(index))).map(({ name }) => name);
      expect(names.toSorted()).toEqual(['shop_app', 'shop_cache', 'shop_db', 'shop_migrate', 'shop_web']);
    }
    expect([await hasLater(1), await hasLater(3)]).toEqual([false, true]);
    expect(await startsOfShop()).toEqual(starts);
  });

  it('cannot join again by its own invite', async () => {
    const { code, err } = await joinAfterRemoval(bed.host(1), ownInvite);
    expect([code, err]).toEqual([1, expect.stringContaining('was removed')]);
    expect((await scene.hostsAt(bed.host(2))).map(({ name }) => name)).toEqual(['h2', 'h3']);
    expect(await hasLater(1)).toBe(false);
  });

  it('is named by secret ls and doctor, since it could read the password', async () => {
    const line = 'the removed host h1 could read the secret shop_db_password';
    expect(await cli(3, 'secret', 'ls')).toMatchObject({
      out: expect.stringMatching(/shop_db_password .* h1\n/),
      err: expect.stringContaining(line),
    });
    expect((await cli(3, 'doctor', '--network')).out).toContain(line);
  });

  it('loses its open exec and its tunnel while it runs, even if its agent does not help', async () => {
    await shoal(1, 'join', await shoal(2, 'invite'));
    await scene.deploy(bed, 2, 'each', GLOBAL);
    const tasks = await running(bed, 'each_web');
    const [own, other] = [1, 2].map((index) => tasks.find(({ host }) => host === index)!);
    const task = (await scene.tasksAt(bed.host(1))).find(
      (one) => one.host === 'h2' && one.name.startsWith('each_web'),
    )!;
    const inOther = (...argv: string[]) => bed.docker(2, 'exec', other!.id, ...argv);
    const address = ok(await inOther('hostname', '-i')).split(' ')[0]!;
    const reaches = async () =>
      (await bed.docker(1, 'exec', own!.id, 'timeout', '3', 'wget', '-qO-', `http://${address}/`)).code === 0;
    const has = async (path: string) => (await inOther('test', '-e', path)).code === 0;
    const session = `shoal exec -i ${task.name} sh -c 'touch /open; cat; touch /ended' < <(sleep 600 2>&-)`;
    const exec = bed.exec(1, ['bash', '-c', session], { timeoutMs: 3 * scene.HEAL_MS });
    await until('the exec is open', scene.HEAL_MS, () => has('/open'));

    bed.freeze(1);
    expect([await reaches(), await has('/ended')]).toEqual([true, false]);
    await shoal(3, 'host', 'remove', '--force', 'h1');
    await until('the exec has ended', scene.HEAL_MS, () => has('/ended'));
    await until('the tunnel has ended', scene.HEAL_MS, async () => !(await reaches()));
    bed.thaw(1);
    expect((await exec).code).not.toBe(0);
    await untilLeft(bed.host(1));

    await customers.untilServed();
    expect(await lostOrders(bed.host(2), customers.orders)).toEqual([]);
    expect(await startsOfShop()).toEqual(starts);
  });
});
