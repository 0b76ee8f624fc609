// The shop of a mesh of release 0.8 takes orders while one host after the other gets today's agent, and goes
// back. Each test goes on where the last has ended.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { DeployResult } from '../../../protocol/base/contract/results.ts';
import { RELEASE_LEVEL } from '../../../protocol/membership/verdict/level.ts';
import { REPO } from '../../hosts/agent.ts';
import { type Customers, failuresOf, startCustomers } from '../../hosts/apps/customers.ts';
import { copyExample, type Example } from '../../hosts/apps/examples.ts';
import { lostOrders, SHOP_APPS, untilAllReached, untilRunning } from '../../hosts/apps/shop.ts';
import { type BackupServer, startS3 } from '../../hosts/backup-servers.ts';
import { type Bed, ok, prepareImages, type Result, raiseBed, until, WEB_IMAGE } from '../../hosts/bed.ts';
import { containersOf } from '../../hosts/containers.ts';
import { tell } from '../../hosts/mesh.ts';
import { api, deploy, freeName, HEAL_MS, hostsAt, live } from '../../hosts/scenario.ts';
import {
  downgradeHost,
  formReleasedMesh,
  prepareRelease,
  prepareResticImages,
  shoalOf,
  upgradeHost,
} from './released.ts';

const ready = await prepareRelease();
if (!ready.ok) console.warn(`left out: the upgrade from release 0.8, because ${ready.why}`);

/** Each backup reads the shop's images too, and a try that meets the restart of an agent is made again. */
const BACKUP_MS = 4 * HEAL_MS;

const protection = (to: string): string => `
volumes:
  db: {x-shoal: {copies: 1, every: 10s}}
secrets:
  backup_password: {file: ./db_password.txt}
  backup_keys: {file: ./backup-keys}
x-shoal:
  backup: {to: "${to}", schedule: "* * * * *", password: backup_password, credentials: backup_keys}
`;

const PROBE = `
services:
  web: {image: ${WEB_IMAGE}, deploy: {mode: global}}
  worker: {image: ${WEB_IMAGE}}
`;

const TODAY = join(REPO, 'cli/shoal');

describe.skipIf(!ready.ok)('the shop on two hosts of 0.8', () => {
  let bed: Bed;
  let store: BackupServer;
  let shop: Example;
  let customers: Customers;
  /** the index of the host with the database, and of the one with its standby */
  let primary: number;
  let standbyHost: number;
  let before: Awaited<ReturnType<typeof lasting>>;

  const asked = () => api(bed.host(standbyHost));
  const backups = async () =>
    (await asked().call('GET /backups/:name', { params: { name: 'shop' } })).data.backups;
  const volume = async () =>
    (await api(live(bed)[0]!).call('GET /volumes/:volume', { params: { volume: 'shop_db' } })).data;

  /**
   * Returns what an upgrade must keep: the shop's containers, the hosts of its volumes, and the files of the
   * standby, which a first copy makes anew.
   */
  async function lasting() {
    const containers = await containersOf(bed);
    const tasks = containers.filter(({ task }) => /^shop_(web|app|db|cache)\./.test(task));
    const format = ['--format', '{{.Mountpoint}}'];
    const folder = ok(await bed.docker(standbyHost, 'volume', 'inspect', ...format, 'shoal-mirrors'));
    const file = ok(
      await bed.exec(standbyHost, ['find', folder, '-name', 'pg_hba.conf', '-printf', '%i %C@']),
    );
    const ids = tasks.map(({ task, host, id, running }) => `${task} h${host} ${id} running: ${running}`);
    const volumes = (await asked().call('GET /volumes', {})).data;
    const homes = volumes.filter(({ name }) => /^shop_/.test(name)).map(({ name, host }) => [name, host]);
    return { ids: ids.toSorted(), homes, file };
  }

  /** Waits for a sync from now on. */
  function untilSynced(): Promise<boolean> {
    const since = Date.now();
    return until('a new sync', HEAL_MS, async () => {
      const [copy] = (await volume()).standby?.copies ?? [];
      return Date.parse(copy?.takenAt ?? '') > since;
    });
  }

  /** Gives a host another agent. No order may fail, and no container may be replaced. */
  async function replaceAgent(index: number, replace: typeof downgradeHost): Promise<void> {
    const orders = await customers.during(async () => {
      await replace(bed, index);
      await untilSynced();
    });
    expect(failuresOf(orders)).toEqual([]);
    expect(await lasting()).toEqual(before);
  }

  function deployShop(index: number, program: string): Promise<Result> {
    // Another engine would build the app anew.
    const env = { DOCKER_HOST: `unix://${bed.host(1).dockerSocket}` };
    return bed.exec(index, [program, 'deploy', '--json'], { cwd: shop.folder, env });
  }

  async function expectUnchanged(index: number, program: string): Promise<void> {
    const { data } = JSON.parse(ok(await deployShop(index, program)));
    expect(data).toMatchObject(Array(5).fill({ result: 'unchanged' }));
    expect(await lasting()).toEqual(before);
  }

  beforeAll(async () => {
    bed = await raiseBed({ name: freeName('e2e-load'), hosts: 2, apps: SHOP_APPS });
    store = await startS3(bed);
    await Promise.all([prepareImages(bed), prepareResticImages(bed)]);
    await formReleasedMesh(bed);
    shop = copyExample(bed, 'shop');
    writeFileSync(join(shop.folder, 'backup-keys'), store.credentials);
    writeFileSync(join(shop.folder, 'compose.override.yml'), protection(store.to));
    ok(await shop.run(shoalOf(), 'deploy', '--timeout', '5m'));
    customers = startCustomers(bed.hosts(), { everyMs: 200 });
    await untilAllReached(bed, customers, 3);
    await untilSynced();
    primary = Number((await volume()).host?.slice(1));
    standbyHost = 3 - primary;
    await until('0.8 has made a backup', BACKUP_MS, async () => (await backups()).length > 0);
    before = await lasting();
    expect([before.ids.length, before.file]).toEqual([7, expect.stringMatching(/^\d+ /)]);
  });

  afterAll(async () => {
    await customers?.stop();
    await store?.close();
    await bed?.down();
  });

  it("keeps its containers and its standby, and fails no order, when the database's host is upgraded", () =>
    replaceAgent(primary, upgradeHost));

  it('takes deploys only on the older host, whichever command sends them', async () => {
    const error = { code: 'NOT_ALLOWED', message: expect.stringContaining(`host upgrade h${standbyHost}`) };
    for (const program of [TODAY, shoalOf()]) {
      const { code, stdout } = await deployShop(primary, program);
      expect([code, JSON.parse(stdout)]).toMatchObject([1, { error }]);
    }
    await expectUnchanged(standbyHost, shoalOf());
  });

  it("obeys the older host's changes, scales on either, and runs commands in the other's tasks", async () => {
    const [upgraded, older] = [bed.host(primary), bed.host(standbyHost)];
    await deploy(bed, standbyHost, 'probe', PROBE);
    await tell(older, 'update', '--timeout', '170s', 'probe_web', '--env', 'LEVEL=debug');
    for (const [host, replicas] of [
      [upgraded, 2],
      [older, 1],
    ] as const) {
      const task = `probe_web.h${3 - host.index}`;
      expect(await tell(host, 'exec', task, 'sh', '-c', 'echo $LEVEL')).toBe('debug');
      await tell(host, 'scale', `probe_worker=${replicas}`);
      await untilRunning(bed, 'probe_worker', replicas);
    }
    await tell(upgraded, 'stack', 'rm', 'probe');
  });

  it('keeps its containers and fails no order when the other is upgraded, and both go back to 0.8', async () => {
    await replaceAgent(standbyHost, upgradeHost);
    expect((await asked().call('GET /ping', {})).data.meshLevel).toBe(RELEASE_LEVEL);
    await replaceAgent(primary, downgradeHost);
    await replaceAgent(standbyHost, downgradeHost);
    await expectUnchanged(primary, shoalOf());
  });

  it('does the same when both are upgraded again, and the command of either release replaces nothing', async () => {
    await replaceAgent(standbyHost, upgradeHost);
    await replaceAgent(primary, upgradeHost);
    await expectUnchanged(standbyHost, shoalOf());
    // Services without `restart` or `deploy` get today's default, which is a label.
    const results: DeployResult[] = JSON.parse(ok(await deployShop(primary, TODAY))).data;
    const updated = results.filter(({ result }) => result !== 'unchanged').map(({ service }) => service);
    expect(updated).toEqual(['shop_db', 'shop_cache']);
    await expectUnchanged(primary, TODAY);
    expect(failuresOf(customers.orders)).toEqual([]);
  });

  it('takes a new stack from the command of 0.8', async () => {
    ok(await bed.exec(primary, [shoalOf(), 'deploy', '-f', '-', 'probe'], { input: PROBE }));
    await untilRunning(bed, 'probe_web', 2);
    ok(await bed.exec(primary, [shoalOf(), 'stack', 'rm', 'probe']));
  });

  it('goes on with its backups', async () => {
    const earlier = await backups();
    const since = Date.now();
    await until('a new backup', BACKUP_MS, async () =>
      (await backups()).some(({ at }) => Date.parse(at) > since),
    );
    const ids = (await backups()).map(({ id }) => id);
    expect(ids).toEqual(expect.arrayContaining(earlier.map(({ id }) => id)));
    const problems = async () => (await asked().call('GET /alerts', {})).data;
    await expect.poll(problems, { interval: 1_000 }).toEqual([]);
  });

  it('serves its earlier orders from that standby after the loss of its database', async () => {
    const earlier = customers.orders.filter(({ receipt }) => receipt);
    await untilSynced();
    await bed.kill(primary);
    const survivor = bed.host(standbyHost);
    customers.entries = [survivor];
    await until('the host has failed', HEAL_MS, async () =>
      (await hostsAt(survivor)).some(({ state }) => state === 'failed'),
    );
    await tell(survivor, 'volume', 'use', 'shop_db', survivor.name);
    await tell(survivor, 'stack', 'restore', 'shop', '--keep-data', '--timeout', '5m');
    await customers.untilServed();
    expect(await lostOrders(survivor, earlier)).toEqual([]);
  });
});
