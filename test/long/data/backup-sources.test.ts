// The places that backups read: standbys, xfs, bind mounts and single files. The second host has its volumes
// on xfs.
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { BackupInfo } from '../../../protocol/base/contract/backups.ts';
import { RESTIC_IMAGE } from '../../../protocol/base/formats/backups.ts';
import { type BackupServer, startS3 } from '../../hosts/backup-servers.ts';
import { type Bed, BUSYBOX_IMAGE, ok, until } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { tell } from '../../hosts/mesh.ts';
import { prepareResticImage } from '../../hosts/restic.ts';
import { deploy, HEAL_MS, mesh } from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { failureOf, volumesAt } from './answers.ts';

const IDLE = { image: BUSYBOX_IMAGE, command: 'sleep 9999', init: true };
const on = (host: string) => ({ deploy: { placement: { constraints: [`node.hostname==${host}`] } } });

describe.skipIf(!available().ok)('backups', { timeout: 300_000 }, () => {
  let bed: Bed;
  let s3: BackupServer;

  const shoal = (...words: string[]) => tell(bed.host(1), ...words);
  const inside = (service: string, script: string) => shoal('exec', service, 'sh', '-c', script);
  const backUp = async (name: string): Promise<NonNullable<BackupInfo['last']>> =>
    JSON.parse(await shoal('backups', 'run', name, '--json')).data.last;
  const to = (address: string, more = {}) => ({
    backup: { to: address, schedule: '0 0 29 2 *', password: 'pass', credentials: 'keys', ...more },
  });
  const start = (stack: string, file: object) => {
    const secrets = { pass: { content: 'only for tests' }, keys: { content: s3.credentials } };
    return deploy(bed, 1, stack, JSON.stringify({ ...file, secrets }));
  };
  const folder = (name: string): string => {
    const path = join(bed.host(1).dir, name);
    mkdirSync(path, { recursive: true });
    return path;
  };

  beforeAll(async () => {
    bed = await mesh('long-sources', 2, { xfs: [2] });
    [s3] = await Promise.all([startS3(bed, 9000, true), prepareResticImage(bed)]);
  }, 300_000);
  afterAll(async () => {
    await s3?.close();
    await bed?.down();
  });

  it('read a standby that is newer than their start, or else the volume, and go to S3 by TLS', async () => {
    await start('notes', {
      services: { db: { ...IDLE, volumes: ['data:/data'] } },
      volumes: { data: { 'x-shoal': { copies: 1, every: '10s', ...to(s3.to) } } },
    });
    const primary = (await running(bed, 'notes_db'))[0]!.host;
    const takenAt = async () => (await volumesAt(bed.host(1)))[0]?.standby?.copies[0]?.takenAt;
    await until('a standby', HEAL_MS, takenAt);
    const since = String(Math.floor(Date.now() / 1_000));
    const restored = async (): Promise<string> => {
      await shoal('volume', 'restore', 'notes_data', '--at', 'latest', '--overwrite');
      return inside('notes_db', 'cat /data/note');
    };
    await inside('notes_db', 'echo first >/data/note');
    expect((await backUp('notes_data')).pauseMs).toBe(0);
    const filters = ['--filter', 'label=shoal.restic', '--filter', 'event=start'];
    const events = await bed.docker(3 - primary, 'events', '--since', since, '--until', '0s', ...filters);
    expect(ok(events).split('\n')).toHaveLength(2);
    await inside('notes_db', 'echo later >/data/note');
    expect(await restored()).toBe('first');

    // The standby's host gets an image without restic.
    ok(await bed.docker(3 - primary, 'tag', RESTIC_IMAGE, 'spare'));
    ok(await bed.docker(3 - primary, 'tag', BUSYBOX_IMAGE, RESTIC_IMAGE));
    await inside('notes_db', 'echo second >/data/note');
    await backUp('notes_data').finally(() => bed.docker(3 - primary, 'tag', 'spare', RESTIC_IMAGE));
    expect(await restored()).toBe('second');
    await shoal('rm', '--stack', 'notes');
  });

  it('hold bind mounts that lie in each other, a single file and an empty folder', async () => {
    const [top, site, uploads, empty] = ['binds', 'binds/site', 'binds/site/uploads', 'binds/empty'].map(
      folder,
    );
    const file = join(top!, 'app.sqlite');
    writeFileSync(file, 'rows', { mode: 0o640 });
    const volumes = [`${site}:/site`, `${uploads}:/uploads`, `${empty}:/empty`, `${file}:/db`];
    await start('site', { services: { app: { ...IDLE, ...on('h1'), volumes } }, 'x-shoal': to(s3.to) });
    await inside('site_app', 'echo page >/site/page; echo photo >/uploads/photo; chown 70:71 /db');
    const look = () =>
      inside('site_app', 'cat /site/page /uploads/photo /db; ls -A /site /empty; stat -c %u:%g:%a /db');
    const before = await look();
    await backUp('site');
    expect((await failureOf(bed.host(1), 'backups', 'run', file)).code).toBe('NOT_FOUND');
    await expect(shoal('stack', 'restore', 'site', '--from', s3.to)).rejects.toThrow('--credentials-file');
    expect(readdirSync(top!).sort()).toEqual(['app.sqlite', 'empty', 'site']);

    writeFileSync(file, 'a mistake');
    await expect(shoal('volume', 'restore', file, '--at', 'latest')).rejects.toThrow('--overwrite');
    await shoal('volume', 'restore', file, '--at', 'latest', '--overwrite');
    expect(await look()).toBe(before);

    await shoal('rm', '--stack', 'site');
    await until('the task has ended', HEAL_MS, async () => (await running(bed, 'site_app')).length === 0);
    rmSync(top!, { recursive: true });
    const [password, keys] = [join(folder('access'), 'password'), join(folder('access'), 'keys')];
    writeFileSync(password, 'only for tests');
    writeFileSync(keys, s3.credentials);
    await shoal(
      'stack',
      'restore',
      'site',
      '--from',
      s3.to,
      '--password-file',
      password,
      '--credentials-file',
      keys,
    );
    expect([await look(), statSync(file).isFile()]).toEqual([before, true]);
    await shoal('rm', '--stack', 'site');
  });

  const blog = (own: string, ofStack: string) =>
    start('blog', {
      services: { db: { ...IDLE, ...on('h2'), volumes: ['data:/data'] } },
      volumes: { data: { 'x-shoal': to(own, { keep: 1 }) } },
      'x-shoal': to(ofStack),
    });

  it('of a volume on xfs and of its stack take turns, and a restore takes the newer one', async () => {
    await blog(folder('own'), s3.to);
    await inside('blog_db', 'echo first >/data/note');
    await Promise.all([backUp('blog'), backUp('blog_data')]);
    await inside('blog_db', 'echo second >/data/note');
    await backUp('blog_data');
    await shoal('volume', 'restore', 'blog_data', '--at', 'latest', '--overwrite');
    expect(await inside('blog_db', 'cat /data/note')).toBe('second');
  });

  it('remove the lock of their own killed restic, and no other', async () => {
    const locks = join(folder('own'), 'locks');
    await blog(folder('own'), folder('own'));
    const made = backUp('blog_data');
    let name: string | undefined;
    for (; !name; await sleep(10)) name = readdirSync(locks).find((one) => /^\w{64}$/.test(one));
    const lock = { path: join(locks, name), bytes: readFileSync(join(locks, name)) };
    await made;
    writeFileSync(lock.path, lock.bytes);
    await backUp('blog');
    expect(existsSync(lock.path)).toBe(true);
    expect((await backUp('blog_data')).warning).toBeNull();
    expect(readdirSync(locks)).toEqual([]);
  });

  it('of two hosts create their common repository once', async () => {
    await start('pair', {
      services: {
        a: { ...IDLE, ...on('h1'), volumes: ['a:/data'] },
        b: { ...IDLE, ...on('h2'), volumes: ['b:/data'] },
      },
      volumes: { a: { 'x-shoal': to(folder('common')) }, b: { 'x-shoal': to(folder('common')) } },
    });
    await Promise.all([backUp('pair_a'), backUp('pair_b')]);
    expect(readdirSync(join(folder('common'), 'keys'))).toHaveLength(1);
  });
});
