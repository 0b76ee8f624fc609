// Restores from scheduled backups in the mesh that has made them, with the data on a worker: nothing that
// exists is overwritten unasked (rules G7, G8).
import {
  closeSync,
  constants,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { BackupInfo } from '../../../protocol/base/contract/backups.ts';
import type { RestoredStack, RestoredVolume } from '../../../protocol/base/contract/recover.ts';
import { type BackupServer, startSftp } from '../../hosts/backup-servers.ts';
import { type Bed, BUSYBOX_IMAGE, ok, until } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { tell } from '../../hosts/mesh.ts';
import { must } from '../../hosts/run.ts';
import { api, cli, deploy, HEAL_MS, hostsAt } from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { dataOf, failureOf, volumesAt } from './answers.ts';
import { meshWithWorker } from './worker-mesh.ts';

const FILL =
  'cd /data; echo first > note; ln note twin; ln -s note link; head -c 3000000 /dev/urandom > big; chown 70:71 . note; chmod 750 .';
const LOOK =
  'cd /data; stat -c "%n %u %g %a %h" . note; readlink link; md5sum big; cat note /run/secrets/token /greeting';

describe.skipIf(!available().ok)('a restore in the same mesh', () => {
  let bed: Bed;
  let server: BackupServer;
  let flags: string[];
  let folder: string;
  /** the time of the first backup, and what `LOOK` printed then */
  let first: { at: string; look: string };

  const shoal = (...args: string[]) => tell(bed.host(1), ...args);
  const failure = (...args: string[]) => failureOf(bed.host(1), ...args);
  const volumeNames = async () => (await volumesAt(bed.host(1))).map(({ name }) => name);
  /**
   * Returns the exit code of a restore of the stack, its notes, and the result of each item by its type and
   * name.
   */
  async function restoreStack(...more: string[]) {
    const { code, out } = await cli(bed.host(1), 'stack', 'restore', 'blog', '--json', ...more);
    const { items, notes }: RestoredStack = JSON.parse(out).data;
    const results = Object.fromEntries(items.map(({ type, name, result }) => [`${type} ${name}`, result]));
    return { code, results, notes, images: items.filter(({ type }) => type === 'image') };
  }
  const inside = (script: string, service = 'blog_db') => shoal('exec', service, 'sh', '-c', script);
  const backUp = async (): Promise<BackupInfo> =>
    JSON.parse(await shoal('backups', 'run', 'blog', '--json')).data;
  const listed = async () =>
    (await api(bed.host(1)).call('GET /backups/:name', { params: { name: 'blog' } })).data.backups;
  const untilRenewed = () =>
    until('a backup has the present data', 3 * HEAL_MS, async () => !(await listed())[0]!.isSuperseded);
  /** the files of the repository that have the content of `big` */
  const largePacks = () =>
    readdirSync(join(server.folder, 'data'), { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map(({ parentPath, name }) => join(parentPath, name))
      .map((path) => ({ path, bytes: readFileSync(path) }))
      .filter(({ bytes }) => bytes.length > 1e6);
  const removeStack = async (): Promise<void> => {
    await shoal('rm', '--stack', 'blog');
    await until('the tasks have ended', HEAL_MS, async () => {
      const left = await Promise.all(['db', 'web', 'cache'].map((name) => running(bed, `blog_${name}`)));
      return left.flat().length === 0;
    });
  };

  beforeAll(async () => {
    bed = await meshWithWorker('long-same-mesh');
    server = await startSftp(bed);
    const { dir } = bed.host(1);
    folder = join(dir, 'uploads');
    mkdirSync(folder);
    const files = { key: 'only for tests', access: server.credentials, token: 'a token\n' };
    for (const [name, text] of Object.entries(files)) writeFileSync(join(dir, name), text);
    flags = [
      '--from',
      server.to,
      '--password-file',
      join(dir, 'key'),
      '--credentials-file',
      join(dir, 'access'),
    ];
    const idle = { image: BUSYBOX_IMAGE, command: 'sleep 9999', stop_grace_period: '1s' };
    const on = (constraint: string) => ({ deploy: { placement: { constraints: [constraint] } } });
    const backup = {
      to: server.to,
      schedule: '@yearly',
      password: 'key',
      credentials: 'access',
      exclude: ['cache'],
    };
    const compose = {
      'x-shoal': { backup },
      services: {
        db: {
          ...idle,
          ...on('node.labels.disk == ssd'),
          volumes: ['data:/data'],
          secrets: ['token'],
          configs: ['greeting'],
        },
        web: { ...idle, ...on('node.hostname == h1'), volumes: [`${folder}:/data`] },
        cache: { ...idle, ...on('node.hostname == h1'), volumes: ['cache:/data'] },
      },
      volumes: { data: {}, cache: {} },
      secrets: Object.fromEntries(Object.keys(files).map((name) => [name, { file: `./${name}` }])),
      configs: { greeting: { content: 'hello' } },
    };
    await shoal('host', 'label', 'h2', 'disk=ssd');
    await deploy(bed, 1, 'blog', JSON.stringify(compose));
    const content = Buffer.from('{}').toString('base64');
    await api(bed.host(1)).call('POST /files', { body: { kind: 'login', name: 'docker.io', content } });
    await inside(FILL);
    writeFileSync(join(folder, 'photo'), 'a photo');
    first = { look: await inside(LOOK), at: (await backUp()).last!.at.replace(/\.\d+Z$/, 'Z') };
    await inside('echo second > /data/note');
    await backUp();
    await inside('echo third > /data/note');
  });
  afterAll(async () => {
    await server?.close();
    await bed?.down();
  });

  it('fills another volume beside the original, here from the repository as a folder', async () => {
    const from = flags.with(1, `${server.folder}/`).slice(0, 4);
    const restored = await dataOf<RestoredVolume>(
      bed.host(1),
      'volume',
      'restore',
      'blog_data',
      ...from,
      '--as',
      'beside',
    );
    expect(restored).toMatchObject({ volume: 'beside', host: 'h2' });
    const { stdout } = await bed.docker(
      2,
      'run',
      '--rm',
      '-v',
      'beside:/data',
      BUSYBOX_IMAGE,
      'cat',
      '/data/note',
    );
    expect([stdout, await inside('cat /data/note')]).toEqual(['second\n', 'third']);
  });

  it('leaves a volume as it is if the backup is damaged', async () => {
    const packs = largePacks();
    const put = (path: string, bytes: Buffer): void => {
      writeFileSync(`${path}.new`, bytes);
      renameSync(`${path}.new`, path);
    };
    for (const { path, bytes } of packs) put(path, Buffer.from(bytes).fill(0, 500_000, 500_100));
    const { message } = await failure('volume', 'restore', 'blog_data', '--at', 'latest', '--overwrite');
    for (const { path, bytes } of packs) put(path, bytes);
    expect(message).toMatch(/blog_data.*h2/);
    expect(await inside('cat /data/note')).toBe('third');
  });

  it('ends restic on the other host at a cancel, and leaves no volume', async () => {
    const [{ path } = { path: '' }] = largePacks();
    // The server blocks at a pipe, as at a disk that hangs.
    renameSync(path, `${path}.aside`);
    await must(['mkfifo', path]);
    onTestFinished(() => {
      closeSync(openSync(path, constants.O_RDWR));
      renameSync(`${path}.aside`, path);
    });
    const names = async (...words: string[]) => (await bed.docker(2, ...words)).stdout;
    const restoring = failure(
      'volume',
      'restore',
      'blog_data',
      '--at',
      'latest',
      '--as',
      'halted',
      '--host',
      'h2',
    );
    await until('restic runs on h2', HEAL_MS, async () => (await names('ps')).includes('shoal-restic'));
    const client = api(bed.host(1));
    const operation = (await client.call('GET /operations', {})).data.at(-1)!.id;
    await client.call('POST /operations/:operation/cancel', { params: { operation } });
    expect((await restoring).code).toBe('CANCELLED');
    await expect
      .poll(async () => (await names('ps')) + (await names('volume', 'ls')), { timeout: HEAL_MS })
      .not.toMatch(/shoal-restic|halted/);
    expect(await volumeNames()).not.toContain('halted');
  });

  it('goes back to an earlier backup with --overwrite, with owners, modes and links', async () => {
    await shoal('volume', 'restore', 'blog_data', '--at', first.at, '--overwrite');
    expect(await inside(LOOK)).toBe(first.look);
    await untilRenewed();
    expect((await listed()).map(({ isSuperseded = false }) => isSuperseded)).toEqual([false, true, false]);
  });

  it('sets the replaced files aside, also for a tar, and one command goes back to them', async () => {
    await inside('echo fourth > /data/note');
    const tar = ['sh', '-c', 'shoal volume backup beside | shoal volume restore blog_data'];
    const { code } = await bed.exec(1, tar);
    expect([code, await inside('cat /data/note')]).toEqual([0, 'second']);
    await untilRenewed();
    const asides = (await volumesAt(bed.host(1))).filter(({ aside }) => aside?.kind === 'restore');
    expect(asides.map(({ aside }) => aside?.of)).toEqual(['blog_data', 'blog_data']);
    const newer = asides.toSorted((a, b) => Date.parse(a.aside!.at) - Date.parse(b.aside!.at)).at(-1)!;
    await shoal('volume', 'revert', newer.name, '--yes');
    await expect.poll(() => inside('cat /data/note'), { timeout: HEAL_MS }).toBe('fourth');
    await untilRenewed();
  });

  it('takes no backup whose data is from after --at, unless that time names it', async () => {
    const [last, earlier] = await listed();
    const restored = async (ms: number, as: string): Promise<string> =>
      JSON.parse(
        await shoal(
          'volume',
          'restore',
          'blog_data',
          '--at',
          new Date(ms).toISOString(),
          '--as',
          as,
          '--json',
        ),
      ).data.at;
    const start = Math.floor(Date.parse(last!.at) / 1_000) * 1_000;
    expect(Date.parse(await restored(start, 'named'))).toBeGreaterThan(Date.parse(earlier!.dataAt!));
    expect(Date.parse(await restored(start + 1, 'before'))).toBeLessThanOrEqual(start);
  });

  it('brings a removed stack back, and lets the task of an excluded volume wait', async () => {
    await removeStack();
    await shoal('logout', 'docker.io');
    await shoal('volume', 'rm', 'blog_data', 'blog_cache', folder);
    ok(await bed.docker(2, 'rmi', '--force', BUSYBOX_IMAGE));
    renameSync(folder, `${folder}.former`);
    mkdirSync(folder);
    writeFileSync(join(folder, 'README'), 'stays');
    expect((await restoreStack(...flags, '--dry-run')).results).toMatchObject({
      'volume blog_data': 'restored',
    });
    expect(await volumeNames()).not.toContain('blog_data');
    expect(await restoreStack(...flags, '--at', first.at)).toMatchObject({
      code: 1,
      results: { 'volume blog_cache': 'missing', 'login docker.io': 'restored' },
      images: [{ result: 'restored', detail: expect.stringContaining('h1') }],
    });
    await expect.poll(() => inside(LOOK), { timeout: HEAL_MS }).toBe(first.look);
    expect(readdirSync(folder).sort()).toEqual(['README', 'photo']);
    expect(await running(bed, 'blog_cache')).toEqual([]);
    await shoal('volume', 'forget', 'blog_cache');
  });

  it('restores the volume of a lost host elsewhere, and keeps the others', async () => {
    await shoal('host', 'label', 'h1', 'disk=ssd');
    writeFileSync(join(folder, 'photo'), 'a newer photo');
    await bed.kill(2);
    await until('h2 has failed', HEAL_MS, async () =>
      (await hostsAt(bed.host(1))).some(({ state }) => state === 'failed'),
    );
    expect(await restoreStack('--keep-data')).toMatchObject({
      code: 0,
      results: { 'volume blog_data': 'restored' },
      notes: expect.arrayContaining([expect.stringMatching(/blog_data.*h2/)]),
      images: [{ result: 'kept' }],
    });
    expect([await inside('cat /data/note'), await inside('cat /data/photo', 'blog_web')]).toEqual([
      'first',
      'a newer photo',
    ]);
  });
});
