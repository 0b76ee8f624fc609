// A deployer's release drops a table of PostgreSQL, and the command that the deploy has printed brings it
// back (rules G14, G15).
import { mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { BackupInfo } from '../../../protocol/base/contract/backups.ts';
import { shoal } from '../../cli/run.ts';
import { socketOfKey, usersFlags } from '../../cli/user-socket.ts';
import { prepareImages, raiseBed, until } from '../../hosts/bed.ts';
import { formMesh, tell } from '../../hosts/mesh.ts';
import { prepareResticImage } from '../../hosts/restic.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { madeUpKey } from '../../unit/made-up-key.ts';
import { dataOf } from './answers.ts';
import { postgresOn } from './postgres.ts';
import { IMAGE } from './postgres-clients.ts';

const LOGIN = ['-U', 'postgres', '-h'];

function shopFile(version: number, migration: string, backup: object): string {
  const db = {
    image: IMAGE,
    environment: { POSTGRES_HOST_AUTH_METHOD: 'trust' },
    healthcheck: { test: ['CMD', 'pg_isready', ...LOGIN, '127.0.0.1'], interval: '1s', start_period: '3m' },
    volumes: ['data:/var/lib/postgresql/data'],
  };
  const migrate = {
    image: IMAGE,
    entrypoint: ['psql', ...LOGIN, 'db', '-c', migration],
    restart: 'no',
    depends_on: { db: { condition: 'service_healthy' } },
  };
  const web = {
    image: IMAGE,
    entrypoint: ['sleep', '1d'],
    init: true,
    environment: { VERSION: version },
    depends_on: { migrate: { condition: 'service_completed_successfully' } },
  };
  return JSON.stringify({
    services: { db, migrate, web },
    volumes: { data: {} },
    secrets: { pass: { content: 'only for tests' } },
    'x-shoal': {
      backup: { schedule: '0 0 29 2 *', password: 'pass', keep: 1, before_release: true, ...backup },
    },
  });
}

it.skipIf(!available().ok)(
  'the printed command takes back a release that has dropped a table',
  { timeout: 900_000 },
  async () => {
    const bed = await raiseBed({ name: scene.freeName('before-release'), hosts: 2, apps: ['postgres'] });
    onTestFinished(() => bed.down());
    const admin = bed.host(1);
    await Promise.all([bed.startAgent(1, { extraFlags: usersFlags(admin.dir) }), bed.startAgent(2)]);
    await Promise.all([prepareImages(bed), prepareResticImage(bed), formMesh(bed)]);
    // All hosts of a bed see this folder, like a share.
    const to = join(admin.dir, 'share');
    mkdirSync(to);
    const first = (more = {}) => shopFile(1, 'create table if not exists orders (id int)', { to, ...more });
    await scene.deploy(bed, 1, 'shop', first(), '--timeout', '3m');
    const { sql } = postgresOn(bed, 'shop');
    await sql('insert into orders select generate_series(1, 1000)');
    const version = () => tell(admin, 'exec', 'shop_web', 'sh', '-c', 'echo $VERSION');

    const [key, file] = [join(admin.dir, 'key.pub'), join(admin.dir, 'second.yml')];
    writeFileSync(key, madeUpKey(0));
    writeFileSync(file, shopFile(2, 'drop table orders', { to }));
    await tell(admin, 'user', 'add', 'ci', key, '--role', 'deploy', '--stack', 'shop');
    const socket = await socketOfKey(admin.dir, madeUpKey(0));
    const release = (...flags: string[]) => shoal(['deploy', '-f', file, ...flags, 'shop'], { socket });
    expect((await release('--dry-run')).out).toContain('shop is backed up before this release');

    renameSync(to, `${to}-unmounted`);
    expect(await release()).toMatchObject({ code: 1, err: expect.stringContaining(to) });
    expect(await release('--no-backup')).toMatchObject({
      code: 1,
      err: expect.stringContaining('may not skip'),
    });
    expect([await sql('select count(*) from orders'), await version()]).toEqual(['1000', '1']);
    renameSync(`${to}-unmounted`, to);

    const { code, err } = await release();

    expect(code, err).toBe(0);
    expect([await sql("select to_regclass('orders')"), await version()]).toEqual(['', '2']);
    const [command = ''] = /(?<=`)shoal restore [^`]+/.exec(err) ?? [];
    for (const name of ['shop', 'shop_web']) expect(await tell(admin, 'history', name)).toContain(command);

    await tell(admin, ...command.split(' ').slice(1), '--yes');
    expect([await sql('select count(*) from orders'), await version()]).toEqual(['1000', '1']);

    // With `keep: 1`, restic deletes the earlier backup of the schedule, and none from before a release.
    const listed = async () => (await dataOf<BackupInfo[]>(admin, 'backups', 'ls', 'shop'))[0]!;
    await scene.deploy(bed, 1, 'shop', first({ schedule: '*/20 * * * * *' }));
    const { backups } = await until('a backup is deleted', 180_000, async () => {
      const info = await listed();
      return info.last?.deleted?.length ? info : undefined;
    });

    expect(backups.filter(({ isBeforeRelease }) => !isBeforeRelease)).toHaveLength(1);
    expect(backups.some(({ at }) => command.includes(at.slice(0, 19)))).toBe(true);
  },
);
