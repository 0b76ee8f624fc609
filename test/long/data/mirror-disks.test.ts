/**
 * The copy by blocks on ext4, xfs and btrfs from loop files: random changes and cuts, reflinks, a full disk,
 * losses of power.
 */
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { MIRROR_BLOCK_BYTES, STRIPE_BYTES } from '../../../agent/data/mirror/blocks/sums.ts';
import { acquireMirrorCopy, removeMirror } from '../../../agent/data/mirror/copies.ts';
import { openMirror } from '../../../agent/data/mirror/open.ts';
import { serveMirror } from '../../../agent/data/mirror/serve.ts';
import { findMirrorStore } from '../../../agent/data/mirror/store.ts';
import { takeExportSnapshot } from '../../../agent/data/tar/read.ts';
import { createDataLocks } from '../../../agent/data/volumes/locks.ts';
import { openEngine } from '../../../agent/drivers/engine/engine.ts';
import { HOST, MESH } from '../../engine/beds.ts';
import { bytesBy, change, described, diceOf } from '../../engine/mirror/folders.ts';
import { H1, H2, hostAround } from '../../engine/mirror/hosts.ts';
import { age, Pair, play } from '../../engine/mirror/pair.ts';
import { must, run } from '../../hosts/run.ts';
import { available, setUp } from '../../hosts/setup.ts';
import { makeXfs } from '../../hosts/xfs.ts';

const FIRST_SEED = Number(process.env.SHOAL_TEST_SEED ?? 1);
const SEEDS = Number(process.env.SHOAL_TEST_DISK_SEEDS ?? 2);
const POWER_CUTS = 3 * SEEDS;
const DISKS = ['xfs', 'cut', 'btrfs', 'ext4', 'small'];
const NO_ROOM = /room|space/;
const dice = diceOf(FIRST_SEED);
const bytesRead = (): number => Number(/rchar: (\d+)/.exec(fs.readFileSync('/proc/self/io', 'utf8'))?.[1]);

describe.skipIf(!available().ok)('a mirror on a real file system', () => {
  const dir = join(tmpdir(), `shoal-disks-${process.pid}`);
  const mount = (disk: string, options = 'loop') =>
    must(['mount', '--mkdir', '-o', options, join(dir, `${disk}.img`), join(dir, disk)]);
  const engineIn = (folder: string) =>
    openEngine(`process:${join(dir, folder)}`, { mesh: () => MESH, host: HOST });

  beforeAll(async () => {
    for (const disk of ['xfs', 'cut']) await makeXfs(join(dir, `${disk}.img`));
    await setUp(console.error, ['mkfs.btrfs']);
    await must(['truncate', '-s', '4G', join(dir, 'btrfs.img')]);
    await must(['mkfs.btrfs', '-q', join(dir, 'btrfs.img')]);
    await must(['mkfs.ext4', '-q', '-I', '256', join(dir, 'ext4.img'), '1G']);
    await must(['mkfs.ext4', '-q', join(dir, 'small.img'), '32M']);
    for (const disk of DISKS) await mount(disk);
  });
  afterEach(() => void vi.restoreAllMocks());
  afterAll(async () => {
    // The senders in this process still have their clones open.
    for (const disk of DISKS) await run(['umount', '--lazy', join(dir, disk)]);
    fs.rmSync(dir, { recursive: true, force: true });
  });

  it.each(['ext4', 'xfs', 'btrfs'])('is always the old or the new whole copy on %s', async (disk) => {
    for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed += 1)
      expect((await play(join(dir, disk), seed, 25)).whole).toBeGreaterThan(0);
  });

  it.each(['xfs', 'btrfs'])(
    'reads no large file during the pause on %s, and later only the written blocks',
    async (disk) => {
      const pair = new Pair(join(dir, disk), true);
      const file = join(pair.source, 'table');
      fs.writeFileSync(file, bytesBy(dice, 64 * STRIPE_BYTES));
      const sender = await pair.open();
      await sender.send(true);
      await sender.end(1);
      const fd = fs.openSync(file, 'r+');
      for (let page = 0; page < 20; page += 1)
        fs.writeSync(fd, bytesBy(dice, 8_192), 0, 8_192, dice(8_192) * 8_192);
      const taken = described(pair.source);
      const before = bytesRead();
      expect(sender.capture(60_000)).toBe(true);
      expect(bytesRead() - before).toBeLessThan(MIRROR_BLOCK_BYTES);
      fs.writeSync(fd, 'after the thaw', 0);
      await sender.end(2);
      expect(bytesRead() - before).toBeLessThan(25 * MIRROR_BLOCK_BYTES);
      await pair.catchUp();
      expect(described(pair.copy)).toEqual(taken);
      fs.closeSync(fd);
      await pair.close();
    },
  );

  it('sends next to nothing for a copy on the same disk with reflinks', async () => {
    const h1 = hostAround(engineIn('xfs/alone'), dir, H1);
    const source = await h1.engine.volumeFolder('db');
    for (let left = 50; left > 0; left -= 1) change(dice, source, '/nowhere');
    fs.writeFileSync(join(source, 'table'), bytesBy(dice, 16 * STRIPE_BYTES));
    const mirror = await openMirror(h1, { volumes: ['db'], host: H1, purpose: 'snapshot' });
    expect((await mirror.sync('stopped').finally(mirror.close)).bytes).toBeLessThan(STRIPE_BYTES);
    expect(described((await acquireMirrorCopy(h1, 'db', 'snapshot'))!.folder)).toEqual(described(source));
  });

  it('takes a snapshot for a backup only if its tar would fit too', async () => {
    const host = hostAround(engineIn('small/own'), dir, H1);
    const rows = join(await host.engine.volumeFolder('db'), 'rows');
    const take = (megabytes: number) => {
      fs.writeFileSync(rows, bytesBy(dice, megabytes * 1e6));
      return takeExportSnapshot({ ...host, locks: createDataLocks() }, 'db', new AbortController().signal);
    };
    await expect(take(10)).rejects.toThrow(NO_ROOM);
    await (await take(4)).release();
    fs.rmSync(join(dir, 'small/own'), { recursive: true });
  });

  it('checks the room first, and keeps the former standby when the disk fills up', async () => {
    const h2 = hostAround(engineIn('small'), dir, H2);
    const h1 = hostAround(engineIn('ext4/h1'), dir, H1, (request, stream) =>
      serveMirror(h2, request, stream),
    );
    const options = { volumes: ['db'], host: H2, purpose: 'standby' } as const;
    const source = await h1.engine.volumeFolder('db');
    const fill = (megabytes: number) =>
      fs.writeFileSync(join(source, 'rows'), bytesBy(dice, megabytes * 1e6));
    fill(40);
    await expect(openMirror(h1, options)).rejects.toThrow(NO_ROOM);
    fill(5);
    const former = described(source);
    await openMirror(h1, options).then((mirror) => mirror.sync('stopped').finally(mirror.close));
    // The journal of 15 MB fits, but not beside the growth of the copy.
    for (const megabytes of [15, 40]) {
      fill(5);
      const mirror = await openMirror(h1, options);
      fill(megabytes);
      await expect(mirror.sync('stopped')).rejects.toThrow(NO_ROOM);
      const whole = await acquireMirrorCopy(h2, 'db', 'standby');
      expect(described(whole!.folder)).toEqual(former);
      whole?.release();
    }
    await removeMirror(h2, 'db', 'standby');
  });

  it('has two standbys of one moment after each loss of power, none older than was confirmed (rules M2, M3)', async () => {
    const h2 = hostAround(engineIn('cut'), dir, H2);
    const h1 = hostAround(engineIn('xfs/h1'), dir, H1, (request, stream) => serveMirror(h2, request, stream));
    const volumes = ['db', 'uploads'];
    const sources = await Promise.all(volumes.map((volume) => h1.engine.volumeFolder(volume)));
    let allowed: string[][][] = [];
    for (let round = 0; round < POWER_CUTS; round += 1) {
      for (const source of sources) for (let left = 25; left > 0; left -= 1) change(dice, source, '/nowhere');
      await age();
      const taken = sources.map(described);
      const mirror = await openMirror(h1, { volumes, host: H2, purpose: 'standby' });
      const passed = mirror.sync('stopped').then(
        () => true,
        () => false,
      );
      await (round === 0 || dice(2) === 0 ? passed.then(() => sleep(dice(400))) : sleep(dice(150)));
      // xfs drops all that it has not written, as a loss of power does.
      await must(['xfs_io', '-x', '-c', 'shutdown', join(dir, 'cut')]);
      allowed = (await passed) ? [taken] : [...allowed, taken];
      await mirror.close();
      await expect.poll(async () => (await run(['umount', join(dir, 'cut')])).code).toBe(0);
      // A namespace of another test may keep the failed file system of the same file alive.
      const image = join(dir, 'cut.img');
      await must(['cp', '--sparse=always', image, `${image}.next`]);
      fs.renameSync(`${image}.next`, image);
      await mount('cut', 'loop,nouuid');
      await expect.poll(async () => (await findMirrorStore(h2.engine))?.sessions.size).toBe(0);
      const wholes = await Promise.all(volumes.map((volume) => acquireMirrorCopy(h2, volume, 'standby')));
      const found = wholes.map((whole) => described(whole!.folder));
      expect(allowed, `round ${round}`).toContainEqual(found);
      allowed = [found];
      for (const whole of wholes) whole?.release();
    }
  });
});
