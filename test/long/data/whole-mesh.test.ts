// Three hosts are lost, and three with other names and addresses get everything back from S3. Each test goes
// on where the last has ended.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { BackupInRepository } from '../../../protocol/base/contract/recover.ts';
import { shoal } from '../../cli/run.ts';
import { socketOfKey, usersFlags } from '../../cli/user-socket.ts';
import { type BackupServer, startS3 } from '../../hosts/backup-servers.ts';
import { type Bed, BUSYBOX_IMAGE, type Host, prepareImages, raiseBed, WEB_IMAGE } from '../../hosts/bed.ts';
import { initMesh, tell } from '../../hosts/mesh.ts';
import { BIND_TOOLS, type Bind, startBind } from '../../hosts/public/bind.ts';
import { askOutside, outsideOf } from '../../hosts/public/dns.ts';
import { untilNamed } from '../../hosts/public/first-address.ts';
import { CADDY_IMAGE, prepareCaddyImage } from '../../hosts/public/images.ts';
import { visit } from '../../hosts/public/visitor.ts';
import { ready } from '../../hosts/public/world.ts';
import { prepareResticImage } from '../../hosts/restic.ts';
import { cli, deploy, freeName, measured, timed } from '../../hosts/scenario.ts';
import { setUp } from '../../hosts/setup.ts';
import { madeUpKey } from '../../unit/made-up-key.ts';

const installed = ready.ok ? await setUp(console.warn, BIND_TOOLS) : ready;
const NAME = 'shop.z.test';
const FAST = ['--monitor', '1s'];

/** Each upload is written before its row, and both have the time as their name. */
const UPLOAD =
  'while sleep 1; do n=$$(date +%s); touch /data/$$n; (echo rpush uploads $$n; echo quit) | busybox nc db 6379; done';
const crm = (release: string): string => {
  const common = { image: 'redis:7', init: true };
  const migrate = `until redis-cli -h db append migrations ${release}; do sleep 1; done`;
  const services = {
    db: { ...common, command: 'redis-server --appendonly yes', volumes: ['db:/data'] },
    migrate: { ...common, command: ['sh', '-c', migrate], restart: 'no', depends_on: ['db'] },
    app: {
      ...common,
      image: BUSYBOX_IMAGE,
      command: ['sh', '-c', UPLOAD],
      volumes: ['uploads:/data'],
      secrets: ['token'],
      depends_on: { migrate: { condition: 'service_completed_successfully' } },
    },
  };
  return JSON.stringify({
    services,
    volumes: { db: {}, uploads: {} },
    secrets: { token: { content: release } },
  });
};
const site = (release: string): string =>
  JSON.stringify({
    services: {
      web: {
        image: WEB_IMAGE,
        environment: { release },
        deploy: { labels: { 'shoal.host': `http://${NAME}` } },
      },
    },
  });

describe.skipIf(!installed.ok)('a mesh with two stacks, a zone and a deployer', () => {
  let bed: Bed;
  let bind: Bind;
  let s3: BackupServer;
  let keys: string[];
  let lostAt: number;

  const file = (name: string, text: string): string => {
    writeFileSync(join(bed.host(4).dir, name), text);
    return join(bed.host(4).dir, name);
  };
  const fresh = (...args: string[]) => tell(bed.host(4), ...args);
  const redis = (...args: string[]) => fresh('exec', 'crm_db', 'redis-cli', ...args);

  async function form(...indexes: number[]): Promise<Host[]> {
    const hosts = indexes.map((index) => bed.host(index));
    await Promise.all(hosts.map(({ index, dir }) => bed.startAgent(index, { extraFlags: usersFlags(dir) })));
    const first = hosts[0]!;
    await initMesh(first);
    for (const host of hosts.slice(1)) await tell(host, 'join', await tell(first, 'invite'));
    for (const { name, address } of hosts)
      await tell(first, 'host', 'label', name, `shoal.public-address=${address}`);
    return hosts;
  }

  beforeAll(async () => {
    bed = await raiseBed({ name: freeName('data-whole'), hosts: 7, apps: ['redis'] });
    bind = await startBind(bed.host(1).dir, outsideOf(bed), 53, 'z.test', []);
    s3 = await startS3(bed);
    await Promise.all([askOutside(bed), prepareImages(bed), prepareCaddyImage(bed), prepareResticImage(bed)]);
    keys = [
      '--password-file',
      file('password', 'only for tests'),
      '--credentials-file',
      file('keys', s3.credentials),
    ];
  });

  afterAll(async () => {
    bind?.close();
    await s3?.close();
    await bed?.down();
  });

  it('is backed up to one repository', async () => {
    const hosts = await form(1, 2, 3);
    const old = (...args: string[]) => tell(bed.host(1), ...args);
    await old('domain', 'set', '--image', CADDY_IMAGE);
    await old('domain', 'zone', 'add', 'z.test', ...bind.flags);
    await old(
      'user',
      'add',
      'ci',
      file('ci.pub', madeUpKey(1)),
      '--role',
      'deploy',
      '--stack',
      'site',
      '--domain',
      NAME,
    );
    await old('backups', 'set', s3.to, ...keys);
    await Promise.all([deploy(bed, 1, 'crm', crm('1'), ...FAST), deploy(bed, 1, 'site', site('1'), ...FAST)]);
    await expect
      .poll(() => old('exec', 'crm_db', 'redis-cli', 'exists', 'uploads'), { interval: 1_000 })
      .toBe('1');
    await old('backups', 'run');
    await untilNamed(bind, NAME, hosts);
  });

  it('keeps its name and its repository through a rehearsal', async () => {
    await form(7);
    const spare = bed.host(7);
    const records = await bind.transfer();
    const listed: BackupInRepository[] = JSON.parse(
      await tell(spare, 'backups', 'ls', '--from', s3.to, ...keys, '--json'),
    ).data;
    expect(listed.map(({ name }) => name).sort()).toEqual(['@mesh', 'crm', 'site']);
    const { data } = JSON.parse(await tell(spare, 'restore', '--from', s3.to, ...keys, '--yes', '--json'));
    expect(data.answersAt).toBe(NAME);
    expect(await cli(spare, 'backups', 'run', 'crm')).toMatchObject({ code: 1 });
    expect(JSON.parse(await tell(spare, 'user', 'ls', '--json')).data.users).toEqual([]);
    expect(await bind.transfer()).toEqual(records);
  });

  it('comes back on new hosts by one command, and serves a visitor by name', async () => {
    await Promise.all([1, 2, 3, 7].map((index) => bed.kill(index)));
    lostAt = Date.now();
    const hosts = await form(4, 5, 6);
    const restore = async () =>
      console.info(await fresh('restore', '--from', s3.to, ...keys, '--users', '--yes'));
    measured('the restore of the whole mesh', await timed(restore));
    await untilNamed(bind, NAME, hosts);
    for (const { address } of hosts) expect((await visit(address, `http://${NAME}/`)).status).toBe(200);
  });

  it('has a database that agrees with its uploads', async () => {
    const saved = (text: string): string[] => text.split('\n').filter((name) => Number(name) * 1000 < lostAt);
    const rows = saved(await redis('lrange', 'uploads', '0', '-1'));
    const files = saved(await fresh('exec', 'crm_app', 'ls', '/data'));
    expect(rows.length).toBeGreaterThan(0);
    expect([files, files.slice(0, -1)]).toContainEqual(rows);
  });

  it('lets CI deploy', async () => {
    const socket = await socketOfKey(bed.host(4).dir, madeUpKey(1));
    const ran = await shoal(['deploy', '-f', file('site.yml', site('2')), 'site', ...FAST], { socket });
    expect(ran.code, ran.err).toBe(0);
  });

  it('is backed up again, and takes one stack back without its migration', async () => {
    await fresh('backups', 'run', 'crm');
    const migrations = await redis('get', 'migrations');
    await deploy(bed, 4, 'crm', crm('2'), ...FAST);
    const back = ['restore', 'crm', '--at', 'latest', '--overwrite'];
    expect(await cli(bed.host(4), ...back)).toMatchObject({ code: 1, err: expect.stringContaining('--yes') });
    expect(await redis('get', 'migrations')).toBe(`${migrations}2`);
    console.info(await fresh(...back, '--yes'));
    expect(await redis('get', 'migrations')).toBe(migrations);
    expect(await fresh('exec', 'crm_app', 'cat', '/run/secrets/token')).toBe('1');
  });
});
