// Data goes both ways between today's agent on h1 and that of the previous release on h2. Each test goes on
// where the last has ended.
import { randomBytes } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, BUSYBOX_IMAGE, ok, prepareImages, raiseBed } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { initMesh, tell } from '../../hosts/mesh.ts';
import * as scene from '../../hosts/scenario.ts';
import { formReleasedMesh, prepareRelease, prepareResticImages, upgradeHost } from '../upgrade/released.ts';
import { folderOf, volumesAt } from './answers.ts';
import { failOver, untilCopied, untilSetAside, VOLUME } from './standby.ts';

const ready = await prepareRelease();
if (!ready.ok) console.warn(`left out: data beside the previous release, because ${ready.why}`);

const IDLE = { command: ['sleep', '9999'], init: true };
const POLL = { timeout: scene.HEAL_MS, interval: 500 };
const WAYS = [
  { from: 1, to: 2 },
  { from: 2, to: 1 },
];

describe.skipIf(!ready.ok)('beside a host of the previous release', () => {
  let bed: Bed;

  const sh = async (index: number, script: string) =>
    ok(await bed.exec(index, ['sh', '-ec', script]), script);
  const rowsIn = (index: number, volume = VOLUME): string => join(folderOf(bed.host(index), volume), 'rows');
  const read = (path: string): string => readFileSync(path, 'utf8');

  /** Writes a megabyte of new rows on a host, and returns them. */
  function write(index: number): string {
    const rows = randomBytes(500_000).toString('hex');
    writeFileSync(rowsIn(index), rows);
    return rows;
  }

  async function untilRunsOn(index: number): Promise<void> {
    const tasks = async () =>
      (await scene.tasksAt(bed.host(index))).filter(({ service }) => service === 'pg_db');
    await expect.poll(tasks, POLL).toMatchObject([{ host: `h${index}`, state: 'running' }]);
  }

  /** Only the older host takes a deploy while the releases differ. */
  function deploy(settings: object, index = 2): Promise<string> {
    const backup = { to: join(bed.host(1).dir, 'share'), schedule: '0 0 29 2 *', password: 'pass' };
    const file = {
      services: { db: { ...IDLE, image: BUSYBOX_IMAGE, volumes: ['data:/data'] } },
      volumes: { data: { 'x-shoal': { backup, ...settings } } },
      secrets: { pass: { content: 'only for tests' } },
    };
    return scene.deploy(bed, index, 'pg', JSON.stringify(file));
  }

  beforeAll(async () => {
    bed = await raiseBed({ name: scene.freeName('data-previous'), hosts: 2 });
    await Promise.all([formReleasedMesh(bed), prepareImages(bed), prepareResticImages(bed)]);
    mkdirSync(join(bed.host(1).dir, 'share'));
    ok(await bed.docker(1, 'volume', 'create', VOLUME));
    await deploy({}, 1);
    await upgradeHost(bed, 1);
  });

  afterAll(() => bed?.down());

  it.each(WAYS)(
    'a volume moves from h$from to h$to, and h$from reads and writes it there',
    async ({ from, to }) => {
      const rows = write(from);
      await tell(bed.host(from), 'volume', 'move', VOLUME, '--to', `h${to}`);
      await untilRunsOn(to);
      expect(read(rowsIn(to))).toBe(rows);

      await sh(from, `shoal volume backup ${VOLUME} > /run/data.tar`);
      write(to);
      await sh(from, `shoal volume restore ${VOLUME} < /run/data.tar`);
      const got = join(bed.host(from).dir, 'got');
      await tell(bed.host(from), 'cp', 'pg_db:/data/rows', got);
      await tell(bed.host(from), 'cp', got, 'pg_db:/data/back');
      expect(read(join(folderOf(bed.host(to), VOLUME), 'back'))).toBe(rows);

      await tell(bed.host(from), 'backups', 'run', VOLUME);
      write(to);
      await tell(bed.host(from), 'volume', 'restore', VOLUME, '--at', 'latest', '--overwrite');
      expect(read(rowsIn(to))).toBe(rows);
      // After a restore, no move replaces the copy that was left behind.
      await tell(bed.host(from), 'volume', 'rm', VOLUME, '--host', `h${from}`);
    },
  );

  it('an image that h2 has built runs on h1', async () => {
    const [from, to] = [2, 1];
    const dir = join(bed.host(from).dir, 'built');
    mkdirSync(dir);
    writeFileSync(join(dir, 'Dockerfile'), `FROM ${BUSYBOX_IMAGE}\nCOPY mark /mark\n`);
    writeFileSync(join(dir, 'mark'), `of h${from}`);
    const app = { ...IDLE, build: '.', deploy: { placement: { constraints: [`node.hostname==h${to}`] } } };
    writeFileSync(join(dir, 'compose.yml'), JSON.stringify({ services: { app } }));
    await sh(from, `DOCKER_BUILDKIT=0 shoal deploy --build -f ${dir}/compose.yml built${from}`);
    const [task] = await running(bed, `built${from}_app`);
    expect(ok(await bed.docker(to, 'exec', task!.id, 'cat', '/mark'))).toBe(`of h${from}`);
    await tell(bed.host(from), 'rm', '--stack', `built${from}`);
  });

  it.each(WAYS)('the standby on h$to takes over, and h$from sets its data aside', async ({ from, to }) => {
    // The moves and restores have left older copies, which would be set aside too. On the way back, the other
    // copy is the standby.
    for (const { name, aside, copies } of await volumesAt(bed.host(1)))
      if (aside) await tell(bed.host(1), 'volume', 'rm', name);
      else if (from === 1 && copies.length > 1)
        await tell(bed.host(1), 'volume', 'rm', name, '--host', `h${to}`);
    await deploy({ copies: 1, every: '2s' });
    const rows = write(from);
    await untilCopied(bed, from, Date.now());
    await bed.kill(from);
    const unsent = write(from);
    await failOver(bed, to);
    await untilRunsOn(to);
    expect(read(rowsIn(to))).toBe(rows);
    await bed.raise(from);
    expect(read(rowsIn(from, await untilSetAside(bed, from)))).toBe(unsent);
    await scene.untilAllAlive(bed);
  });

  it('a new mesh restores everything from a repository that the previous release has written alone', async () => {
    const [fresh, old] = [bed.host(1), bed.host(2)];
    for (const host of [fresh, old]) {
      await tell(host, 'leave', '--force');
      await initMesh(host);
    }
    const [to, password] = [join(old.dir, 'repository'), join(fresh.dir, 'password')];
    mkdirSync(to);
    writeFileSync(password, 'only for tests');
    const file = {
      services: { db: { ...IDLE, image: BUSYBOX_IMAGE, volumes: ['data:/data'] } },
      volumes: { data: {} },
      secrets: { pass: { file: password } },
      'x-shoal': { backup: { to, schedule: '0 0 29 2 *', password: 'pass' } },
    };
    await scene.deploy(bed, 2, 'blog', JSON.stringify(file));
    writeFileSync(rowsIn(2, 'blog_data'), 'a post');
    await tell(old, 'backups', 'run', 'blog');
    await tell(fresh, 'restore', '--from', to, '--password-file', password, '--yes');
    expect(await tell(fresh, 'exec', 'blog_db', 'cat', '/data/rows')).toBe('a post');
  });
});
