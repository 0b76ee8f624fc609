// The shop loses its host, and comes back from S3 and from SFTP in a mesh that has neither its project nor its images (rule G8).
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFailed, onTestFinished } from 'vitest';
import { SHOP_URL } from '../../hosts/apps/customers.ts';
import { copyExample } from '../../hosts/apps/examples.ts';
import { loadApps } from '../../hosts/apps/images.ts';
import { SHOP_APPS, storedItems } from '../../hosts/apps/shop.ts';
import { type BackupServer, startS3, startSftp } from '../../hosts/backup-servers.ts';
import { type Bed, BUSYBOX_IMAGE, type Host, prepareImages, raiseBed } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { tell } from '../../hosts/mesh.ts';
import { visit } from '../../hosts/public/visitor.ts';
import { prepareResticImage } from '../../hosts/restic.ts';
import { cli, HEAL_MS, measured, timed } from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';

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
  await tell(old, 'init');
  await tell(old, 'host', 'label', 'h1', 'disk=ssd');
  const shop = copyExample(bed, 'shop');
  writeFileSync(join(shop.folder, 'key.txt'), PASSWORD);
  writeFileSync(join(shop.folder, 'access.txt'), credentials);
  const backup = { to, schedule: '@yearly', password: 'key', credentials: 'access' };
  const edits: [string | RegExp, string][] = [
    ['name: shop', `$&\nx-shoal: ${JSON.stringify({ backup })}`],
    ['image: postgres:15', '$&\n    deploy: {placement: {constraints: [node.labels.disk == ssd]}}'],
    [/replicas: \d/g, 'replicas: 2'],
    [/^secrets:/m, '$&\n  key: {file: ./key.txt}\n  access: {file: ./access.txt}'],
  ];
  for (const [from, text] of edits) shop.edit('compose.yml', from, text);
  await shop.deploy('--monitor', '1s');
  for (const item of ['tea', 'rice', 'salt']) await order(old, item);
  const orders = await storedItems(old);
  measured('backup of the shop', await timed(() => tell(old, 'backups', 'run', 'shop')));
  return orders;
}

describe.skipIf(!available().ok)('the shop comes back in a new mesh', () => {
  it.each([
    ['S3', 2, startS3],
    ['SFTP', 1, startSftp],
  ])('from %s, on %i hosts', async (kind, count, start) => {
    const bed = await raiseBed({ name: `long-back-${kind.toLowerCase()}`, hosts: 1 + count, agents: true });
    onTestFinished(() => bed.down());
    const server = await start(bed);
    onTestFinished(() => server.close());
    await prepareResticImage(bed);
    const orders = await runShop(bed, server);
    expect(Object.values(orders)).toEqual(['tea', 'rice', 'salt']);
    await bed.kill(1);

    const operator = bed.host(2);
    await tell(operator, 'init');
    const last = bed.host(1 + count);
    if (count > 1) await tell(last, 'join', await tell(operator, 'invite'));
    const [password, access] = [join(operator.dir, 'password'), join(operator.dir, 'access')];
    writeFileSync(access, server.credentials);
    const transcript: string[] = [];
    onTestFailed(() => console.log(transcript.join('\n')));
    const restore = async () => {
      const flags = ['--from', server.to, '--password-file', password, '--credentials-file', access];
      const { code, out, err } = await cli(operator, 'stack', 'restore', 'shop', ...flags);
      transcript.push(err + out);
      return `${code} ${err}${out}`;
    };

    writeFileSync(password, PASSWORD);
    expect(await restore()).toMatch(/^1 .*shop_db needs a host that .*node\.labels\.disk *== *ssd/s);
    expect(await tell(operator, 'volume', 'ls')).toContain('no service has a volume yet');
    await tell(operator, 'host', 'label', last.name, 'disk=ssd');
    measured(
      `restore of the shop from ${kind}`,
      await timed(async () => expect(await restore()).toMatch(/^0 /)),
    );

    await expect.poll(() => storedItems(operator), { timeout: HEAL_MS }).toEqual(orders);
    expect((await order(operator, 'milk')).status).toBe(201);
    expect(await running(bed, 'shop_db')).toMatchObject([{ host: last.index }]);
    const log = await cli(operator, 'logs', 'shop_db');
    expect(log.out + log.err).toContain('ready to accept connections');
    expect(log.out + log.err).not.toMatch(/initdb|Success\. You can now start/);
    expect(await restore()).toMatch(/^1 .*shop_db has data on h\d.*--keep-data/s);
    expect(Object.values(await storedItems(operator))).toContain('milk');
  });
});

it.skipIf(!available().ok)(
  'a deploy in a new mesh names the backups of the old one, and how to restore them',
  async () => {
    const bed = await raiseBed({ name: 'long-back-told', hosts: 2, agents: true });
    onTestFinished(() => bed.down());
    const server = await startS3(bed);
    onTestFinished(() => server.close());
    await prepareImages(bed);
    await prepareResticImage(bed);
    const db = {
      image: BUSYBOX_IMAGE,
      command: 'sleep 9999',
      stop_grace_period: '1s',
      volumes: ['data:/data'],
    };
    const compose = {
      'x-shoal': { backup: { to: server.to, schedule: '@yearly', password: 'key', credentials: 'access' } },
      services: { db },
      volumes: { data: {} },
      secrets: { key: { file: './key' }, access: { file: './access' } },
    };
    const deployOn = async (host: Host): Promise<string> => {
      const files = { key: PASSWORD, access: server.credentials, 'blog.yml': JSON.stringify(compose) };
      for (const [name, text] of Object.entries(files)) writeFileSync(join(host.dir, name), text);
      await tell(host, 'init');
      const { code, out, err } = await cli(host, 'deploy', '-f', join(host.dir, 'blog.yml'), 'blog');
      expect(code, err).toBe(0);
      return err + out;
    };
    const [old, fresh] = [bed.host(1), bed.host(2)];
    expect(await deployOn(old)).not.toContain('another mesh');
    await tell(old, 'exec', 'blog_db', 'sh', '-c', 'echo kept > /data/note');
    await tell(old, 'backups', 'run', 'blog');
    await bed.kill(1);

    const said = await deployOn(fresh);
    expect(said).toContain('has 1 backup of blog from another mesh');
    const advice = /`shoal (volume restore .*?)`/.exec(said)?.[1] ?? '';
    await tell(fresh, ...advice.replace('VOLUME', 'blog_data').split(' '));
    expect(await tell(fresh, 'exec', 'blog_db', 'cat', '/data/note')).toBe('kept');
  },
);
