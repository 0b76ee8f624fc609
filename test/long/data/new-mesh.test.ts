// The shop loses its host, and comes back from SFTP in a mesh that has neither its project nor its images
// (rule G8). test/hosts/backup.test.ts brings a smaller stack back from S3.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { SHOP_URL } from '../../hosts/apps/customers.ts';
import { copyExample } from '../../hosts/apps/examples.ts';
import { loadApps } from '../../hosts/apps/images.ts';
import { SHOP_APPS, storedItems } from '../../hosts/apps/shop.ts';
import { type BackupServer, startSftp } from '../../hosts/backup-servers.ts';
import { type Bed, BUSYBOX_IMAGE, type Host, prepareImages, raiseBed } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { initMesh, tell } from '../../hosts/mesh.ts';
import { visit } from '../../hosts/public/visitor.ts';
import { prepareResticImage } from '../../hosts/restic.ts';
import { api, cli, freeName, HEAL_MS, measured, timed } from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { failureOf, volumesAt } from './answers.ts';

const PASSWORD = 'only for tests\n';

const order = (host: Host, item: string) =>
  visit(host.address, SHOP_URL, {
    headers: { 'content-type': 'application/x-www-form-urlencoded' },
    body: `item=${item}`,
  });

/** Runs the shop on the first host, backs it up, and returns its orders. */
async function runShop(bed: Bed, { to, credentials }: BackupServer): Promise<Record<string, string>> {
  const old = bed.host(1);
  await loadApps(SHOP_APPS, [old.dockerSocket]);
  await tell(old, 'host', 'label', 'h1', 'disk=ssd');
  const shop = copyExample(bed, 'shop');
  writeFileSync(join(shop.folder, 'key.txt'), PASSWORD);
  writeFileSync(join(shop.folder, 'access.txt'), credentials);
  const backup = { to, schedule: '@yearly', password: 'key', credentials: 'access' };
  const edits: [string | RegExp, string][] = [
    ['name: shop', `$&\nx-shoal: ${JSON.stringify({ backup })}`],
    ['image: postgres:15', '$&\n    deploy: {placement: {constraints: [node.labels.disk == ssd]}}'],
    [/replicas: \d/g, 'replicas: 1'],
    [/^secrets:/m, '$&\n  key: {file: ./key.txt}\n  access: {file: ./access.txt}'],
  ];
  for (const [from, text] of edits) shop.edit('compose.yml', from, text);
  await shop.deploy('--monitor', '1s');
  for (const item of ['tea', 'rice', 'salt']) await order(old, item);
  const orders = await storedItems(old);
  measured('backup of the shop', await timed(() => tell(old, 'backups', 'run', 'shop')));
  return orders;
}

/** Deploys a stack that backs up to the same repository, and returns all that the command has printed. */
async function deployBlog(host: Host, { to, credentials }: BackupServer): Promise<string> {
  const compose = {
    'x-shoal': { backup: { to, schedule: '@yearly', password: 'key', credentials: 'access' } },
    services: { db: { image: BUSYBOX_IMAGE, command: 'sleep 9999', init: true, volumes: ['data:/data'] } },
    volumes: { data: {} },
    secrets: { key: { content: PASSWORD }, access: { content: credentials } },
  };
  const file = join(host.dir, 'blog.yml');
  writeFileSync(file, JSON.stringify(compose));
  const { code, out, err } = await cli(host, 'deploy', '-f', file, 'blog');
  expect(code, err).toBe(0);
  return err + out;
}

describe.skipIf(!available().ok)('a new mesh', () => {
  let bed: Bed;
  let server: BackupServer;
  let orders: Record<string, string>;
  let operator: Host;

  beforeAll(async () => {
    bed = await raiseBed({ name: freeName('long-new-mesh'), hosts: 3, agents: true });
    const old = bed.host(1);
    operator = bed.host(2);
    server = await startSftp(bed);
    await Promise.all([prepareImages(bed), prepareResticImage(bed), initMesh(old)]);
    orders = await runShop(bed, server);
    expect(Object.values(orders)).toEqual(['tea', 'rice', 'salt']);
    await deployBlog(old, server);
    await tell(old, 'exec', 'blog_db', 'sh', '-c', 'echo kept > /data/note');
    await tell(old, 'backups', 'run', 'blog');
    await bed.kill(1);
    await initMesh(operator);
    await tell(bed.host(3), 'join', await tell(operator, 'invite', '--yes'));
  });

  afterAll(async () => {
    await server?.close();
    await bed?.down();
  });

  it('gets the shop back with its orders, once a host meets its constraints', async () => {
    const [password, access] = [join(operator.dir, 'password'), join(operator.dir, 'access')];
    writeFileSync(password, PASSWORD);
    writeFileSync(access, server.credentials);
    const flags = ['--from', server.to, '--password-file', password, '--credentials-file', access];
    const restore = ['stack', 'restore', 'shop', ...flags];

    expect((await failureOf(operator, ...restore)).message).toContain('node.labels.disk');
    expect(await volumesAt(operator)).toEqual([]);
    await tell(operator, 'host', 'label', 'h3', 'disk=ssd');
    measured('restore of the shop', await timed(() => tell(operator, ...restore)));

    await expect.poll(() => storedItems(operator), { timeout: HEAL_MS }).toEqual(orders);
    expect((await order(operator, 'milk')).status).toBe(201);
    expect(await running(bed, 'shop_db')).toMatchObject([{ host: 3 }]);
    const log = await cli(operator, 'logs', 'shop_db');
    expect(log.out + log.err).toContain('ready to accept connections');
    expect(log.out + log.err).not.toMatch(/initdb|Success\. You can now start/);
    expect((await failureOf(operator, ...restore)).message).toContain('--keep-data');
    expect(Object.values(await storedItems(operator))).toContain('milk');
    await tell(operator, 'rm', '--stack', 'shop');
  });

  it('names the backups of the old one at a deploy, and restores from them', async () => {
    const said = await deployBlog(operator, server);
    const { data } = await api(operator).call('GET /backups/:name/foreign', { params: { name: 'blog' } });
    expect(data.count).toBe(1);
    expect(said).toContain(data.at);
    await tell(operator, 'volume', 'restore', 'blog_data', '--at', data.at!, '--overwrite');
    expect(await tell(operator, 'exec', 'blog_db', 'cat', '/data/note')).toBe('kept');
  });
});
