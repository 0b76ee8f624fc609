// The shop of a mesh of release 0.3.0 takes orders while one host after the other gets today's agent.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Customers, failuresOf, startCustomers } from '../../hosts/apps/customers.ts';
import { copyExample } from '../../hosts/apps/examples.ts';
import { lostOrders, SHOP_APPS, untilAllReached } from '../../hosts/apps/shop.ts';
import { type BackupServer, startS3 } from '../../hosts/backup-servers.ts';
import { type Bed, ok, raiseBed, until } from '../../hosts/bed.ts';
import { containersOf } from '../../hosts/containers.ts';
import { formMesh, tell } from '../../hosts/mesh.ts';
import { prepareResticImage } from '../../hosts/restic.ts';
import { api, freeName, HEAL_MS, live, untilAllAlive } from '../../hosts/scenario.ts';
import { prepareRelease, shoalOf, treeOf } from './released.ts';

const ready = await prepareRelease('0.3.0');

/** Each backup reads the shop's images too, and a try that meets the restart of an agent is made again. */
const BACKUP_MS = 4 * HEAL_MS;

const protection = (to: string): string => `
volumes:
  db: {x-shoal: {copies: 1, every: 5s}}
secrets:
  backup_password: {file: ./db_password.txt}
  backup_keys: {file: ./backup-keys}
x-shoal:
  backup: {to: "${to}", schedule: "* * * * *", password: backup_password, credentials: backup_keys}
`;

describe.skipIf(!ready.ok)('the shop on three hosts of 0.3.0', () => {
  let [bed, store, customers] = [] as unknown as [Bed, BackupServer, Customers];
  const asked = () => api(live(bed).at(-1)!);
  const backups = async () => (await asked().call('GET /backups/:name', { params: { name: 'shop' } })).data;
  const volume = async () =>
    (await asked().call('GET /volumes/:volume', { params: { volume: 'shop_db' } })).data;
  const tasks = async () =>
    (await containersOf(bed))
      .flatMap(({ id, name, running }) => (running && name.includes('shop_') ? id : []))
      .sort();

  /** Waits for a sync and a backup from now on. A standby that begins anew, or on another host, fails. */
  async function untilProtected(keeper?: string): Promise<string> {
    const since = Date.now();
    await until('a new backup', BACKUP_MS, async () =>
      (await backups()).backups.some(({ at }) => Date.parse(at) > since),
    );
    return until('a new sync', HEAL_MS, async () => {
      const copies = (await volume()).standby?.copies ?? [];
      if (keeper) expect(copies).toMatchObject([{ host: keeper, stage: expect.not.stringMatching('first') }]);
      return Date.parse(copies[0]?.takenAt ?? '') > since ? copies[0]?.host : undefined;
    });
  }

  beforeAll(async () => {
    bed = await raiseBed({ name: freeName('e2e-load'), hosts: 3, apps: SHOP_APPS });
    store = await startS3(bed);
    await prepareResticImage(bed);
    await Promise.all(bed.hosts().map(({ index }) => bed.startAgent(index, { tree: treeOf('0.3.0') })));
    await formMesh(bed);
    const shop = copyExample(bed, 'shop');
    writeFileSync(join(shop.folder, 'backup-keys'), store.credentials);
    writeFileSync(join(shop.folder, 'compose.override.yml'), protection(store.to));
    ok(await shop.run(shoalOf('0.3.0'), 'deploy', '--timeout', '5m'));
    customers = startCustomers(bed.hosts(), { everyMs: 100 });
    await untilAllReached(bed, customers, 3);
  });

  afterAll(async () => {
    await customers?.stop();
    await store?.close();
    await bed?.down();
  });

  it('keeps its containers, fails no order, and goes on with its standby and its backups', async () => {
    const keeper = await untilProtected();
    const { index } = bed.host(Number(keeper.slice(1)));
    /** A standby that is copied anew has new files. */
    const standbyFile = async () => {
      const folder = ok(
        await bed.docker(index, 'volume', 'inspect', '--format', '{{.Mountpoint}}', 'shoal-mirrors'),
      );
      return ok(await bed.exec(index, ['find', folder, '-name', 'pg_hba.conf', '-printf', '%i %C@']));
    };
    const before = { tasks: await tasks(), file: await standbyFile(), backups: (await backups()).backups };
    expect([before.tasks.length, before.file]).toEqual([7, expect.stringMatching(/^\d+ /)]);
    const orders = await customers.during(async () => {
      for (const host of bed.hosts()) {
        await bed.stopAgent(host.index);
        await bed.startAgent(host.index, {});
        await untilAllAlive(bed);
        await untilProtected(keeper);
      }
    });
    expect(await tell(bed.host(1), 'version')).toMatch(/agent 0\.4.*all 3 hosts run the same version/s);
    expect([failuresOf(orders), await tasks(), await standbyFile()]).toEqual([[], before.tasks, before.file]);
    expect((await backups()).backups).toEqual(
      expect.arrayContaining(before.backups.map(({ id }) => expect.objectContaining({ id }))),
    );
    expect(await tell(bed.host(1), 'alerts')).not.toMatch(/critical|warning/i);
    console.info(`${orders.length} orders during the upgrade`);
  });

  it('serves its earlier orders from that standby after the loss of its database', async () => {
    const earlier = customers.orders.filter(({ receipt }) => receipt);
    const keeper = await untilProtected();
    const { host } = await volume();
    await bed.kill(Number(host!.slice(1)));
    customers.entries = live(bed);
    const [survivor] = live(bed);
    await until('the host has failed', HEAL_MS, async () =>
      (await tell(survivor!, 'hosts')).includes('failed'),
    );
    await tell(survivor!, 'volume', 'use', 'shop_db', keeper);
    await tell(survivor!, 'stack', 'restore', 'shop', '--keep-data', '--timeout', '5m');
    await customers.untilServed();
    expect(await lostOrders(survivor!, earlier)).toEqual([]);
  });
});
