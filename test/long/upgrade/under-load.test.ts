// The shop of a mesh of release 0.7 takes orders while one host after the other gets today's agent. Each test
// goes on where the last has ended.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { RELEASE_LEVEL } from '../../../protocol/membership/verdict/level.ts';
import { type Customers, failuresOf, startCustomers } from '../../hosts/apps/customers.ts';
import { copyExample, type Example } from '../../hosts/apps/examples.ts';
import { lostOrders, SHOP_APPS, untilAllReached } from '../../hosts/apps/shop.ts';
import { type BackupServer, startS3 } from '../../hosts/backup-servers.ts';
import { type Bed, ok, prepareImages, raiseBed, until, WEB_IMAGE } from '../../hosts/bed.ts';
import { containersOf } from '../../hosts/containers.ts';
import { formMesh, tell } from '../../hosts/mesh.ts';
import { prepareResticImage } from '../../hosts/restic.ts';
import { api, freeName, HEAL_MS, hostsAt, live, untilAllAlive } from '../../hosts/scenario.ts';
import { prepareRelease, shoalOf, startReleasedAgent } from './released.ts';

const ready = await prepareRelease();
if (!ready.ok) console.warn(`left out: the upgrade from release 0.7, because ${ready.why}`);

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

const PROBE = `services: { web: { image: ${WEB_IMAGE}, deploy: { mode: global } } }`;

describe.skipIf(!ready.ok)('the shop on two hosts of 0.7', () => {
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
   * Returns what an upgrade must keep: the shop's containers, and the files of the standby, which a first
   * copy makes anew.
   */
  async function lasting() {
    const containers = await containersOf(bed);
    const tasks = containers.filter(({ task }) => /^shop_(web|app|db|cache)\./.test(task));
    const format = ['--format', '{{.Mountpoint}}'];
    const folder = ok(await bed.docker(standbyHost, 'volume', 'inspect', ...format, 'shoal-mirrors'));
    const file = ok(
      await bed.exec(standbyHost, ['find', folder, '-name', 'pg_hba.conf', '-printf', '%i %C@']),
    );
    return { ids: tasks.map(({ id }) => id).toSorted(), file };
  }

  /** Waits for a sync from now on. */
  function untilSynced(): Promise<boolean> {
    const since = Date.now();
    return until('a new sync', HEAL_MS, async () => {
      const [copy] = (await volume()).standby?.copies ?? [];
      return Date.parse(copy?.takenAt ?? '') > since;
    });
  }

  /**
   * Gives a host another agent. No order may fail, and the file must be unchanged for that agent and its
   * command line.
   */
  async function replaceAgent(index: number, by: 'today' | 'release'): Promise<void> {
    const orders = await customers.during(async () => {
      await bed.stopAgent(index);
      await (by === 'today' ? bed.startAgent(index) : startReleasedAgent(bed, index));
      await untilAllAlive(bed);
      await untilSynced();
    });
    expect(failuresOf(orders)).toEqual([]);
    const argv = [by === 'today' ? 'shoal' : shoalOf(), 'deploy', '--json'];
    // Another engine would build the app anew.
    const env = { DOCKER_HOST: `unix://${bed.host(1).dockerSocket}` };
    const { data } = JSON.parse(ok(await bed.exec(index, argv, { cwd: shop.folder, env })));
    expect(data).toMatchObject(Array(5).fill({ result: 'unchanged' }));
    expect(await lasting()).toEqual(before);
  }

  beforeAll(async () => {
    bed = await raiseBed({ name: freeName('e2e-load'), hosts: 2, apps: SHOP_APPS });
    store = await startS3(bed);
    await Promise.all([prepareImages(bed), prepareResticImage(bed)]);
    await Promise.all(bed.hosts().map(({ index }) => startReleasedAgent(bed, index)));
    await formMesh(bed);
    shop = copyExample(bed, 'shop');
    writeFileSync(join(shop.folder, 'backup-keys'), store.credentials);
    writeFileSync(join(shop.folder, 'compose.override.yml'), protection(store.to));
    ok(await shop.run(shoalOf(), 'deploy', '--timeout', '5m'));
    customers = startCustomers(bed.hosts(), { everyMs: 200 });
    await untilAllReached(bed, customers, 3);
    await untilSynced();
    primary = Number((await volume()).host?.slice(1));
    standbyHost = 3 - primary;
    await until('0.7 has made a backup', BACKUP_MS, async () => (await backups()).length > 0);
    before = await lasting();
    expect([before.ids.length, before.file]).toEqual([7, expect.stringMatching(/^\d+ /)]);
  });

  afterAll(async () => {
    await customers?.stop();
    await store?.close();
    await bed?.down();
  });

  it("keeps its containers and its standby, and fails no order, when the database's host is upgraded", () =>
    replaceAgent(primary, 'today'));

  it("obeys the changes of either release, and runs commands in the other's tasks", async () => {
    ok(await bed.exec(primary, ['shoal', 'deploy', '-f', '-', 'probe'], { input: PROBE }));
    for (const [index, program] of [
      [standbyHost, shoalOf()],
      [primary, 'shoal'],
    ] as const) {
      const shoal = async (...args: string[]) => ok(await bed.exec(index, [program, ...args]));
      await shoal('update', '--timeout', '170s', 'probe_web', '--env', `BY=h${index}`);
      expect(await shoal('exec', `probe_web.h${3 - index}`, 'sh', '-c', 'echo $BY')).toBe(`h${index}`);
    }
    await tell(bed.host(primary), 'rm', 'probe_web');
  });

  it('does the same when that host goes back to 0.7, and the other is upgraded', async () => {
    await replaceAgent(primary, 'release');
    await replaceAgent(standbyHost, 'today');
  });

  it('does the same when both are upgraded, and goes on with its backups', async () => {
    const earlier = await backups();
    const since = Date.now();
    await replaceAgent(primary, 'today');
    expect((await asked().call('GET /ping', {})).data.meshLevel).toBe(RELEASE_LEVEL);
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
