/** The copy by blocks on plain folders, with both ends in this process. */

import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import koffi from 'koffi';
import { afterAll, afterEach, describe, expect, it, vi } from 'vitest';
import { readMirrorIndex } from '../../../agent/data/mirror/blocks/index-file.ts';
import { setXattr } from '../../../agent/data/mirror/blocks/linux.ts';
import { scanFolder } from '../../../agent/data/mirror/blocks/scan.ts';
import { MIRROR_BLOCK_BYTES, newChecksumKey, STRIPE_BYTES } from '../../../agent/data/mirror/blocks/sums.ts';
import {
  BLANK_ENTRY,
  type IndexChange,
  type IndexEntry,
  MirrorIndex,
} from '../../../agent/data/mirror/blocks/tree.ts';
import { bytesBy, described, diceOf, keepingTime } from './folders.ts';
import { age, Pair, play } from './pair.ts';

const dir = fs.mkdtempSync(join(tmpdir(), 'shoal-mirror-'));
const dice = diceOf(1);
const FIRST_SEED = Number(process.env.SHOAL_TEST_SEED ?? 1);

afterEach(() => void vi.restoreAllMocks());
afterAll(() => void execFileSync('rm', ['-rf', dir]));

async function copied(bytes: number): Promise<{ pair: Pair; file: string }> {
  const pair = new Pair(dir, true);
  const file = join(pair.source, 'rows');
  fs.writeFileSync(file, bytesBy(dice, bytes));
  await age();
  await pair.copyAnew();
  return { pair, file };
}

it('is always the old or the new whole copy, whatever changes and wherever it is cut (rule M2)', async () => {
  let [cut, whole] = [0, 0];
  // Every third seed plays without a journal.
  for (const seed of [3 * FIRST_SEED, 3 * FIRST_SEED + 1]) {
    const counts = await play(dir, seed, 8);
    [cut, whole] = [cut + counts.cut, whole + counts.whole];
  }
  expect(Math.min(cut, whole)).toBeGreaterThan(0);
});

it.skipIf(process.getuid?.() !== 0)('keeps all that tar keeps', async () => {
  const pair = new Pair(dir, true);
  const sh = (script: string): Buffer => execFileSync('sh', ['-ec', script], { cwd: pair.source });
  const archived = (folder: string): string =>
    sh(`tar -C ${folder} --numeric-owner --xattrs --xattrs-include='*' --sort=name --exclude=sparse \\
      --pax-option=delete=atime,delete=ctime,exthdr.name=x,exthdr.mtime=0 -cf - .`).toString('latin1');
  sh(`mkdir shared; echo 1 >shared/plain; echo 2 >ping; echo 3 >"$(printf 'caf\\351')"; ln ping pong; ln -s nowhere link
    mkfifo pipe; mknod null c 1 3; chown -h 70000:999 . link ping; chmod 6751 ping; chmod 1500 shared
    truncate -s 200G sparse; echo end >>sparse; touch -d '1969-07-20 20:17:40.123456789' pipe`);
  const capability = Buffer.from('0100000200200000000000000000000000000000', 'hex');
  const acl = Buffer.from(
    '0200000001000700ffffffff020007000500000004000500ffffffff10000700ffffffff20000000ffffffff',
    'hex',
  );
  setXattr(Buffer.from(join(pair.source, 'ping')), 'security.capability', capability.toString('base64'));
  setXattr(Buffer.from(join(pair.source, 'shared')), 'system.posix_acl_default', acl.toString('base64'));
  await pair.copyAnew();
  expect(archived(pair.copy)).toContain('security.capability');
  expect(archived(pair.copy)).toBe(archived(pair.source));
  const { size, blocks } = fs.statSync(join(pair.copy, 'sparse'));
  expect([size, blocks < 1_000]).toEqual([200 * 2 ** 30 + 4, true]);
  // The moved file has no ACL, but a new file in that folder inherits one.
  sh('mv caf* shared/moved');
  await pair.copyAnew();
  expect(archived(pair.copy)).toBe(archived(pair.source));
  await pair.close();
});

describe('a change that size and mtime do not show (rule M1)', () => {
  it('is found if the program puts mtime back, and costs one block', async () => {
    const { pair, file } = await copied(3 * STRIPE_BYTES);
    keepingTime(Buffer.from(file), () => fs.writeFileSync(file, 'new', { flag: 'r+' }));
    expect(await pair.copyAnew()).toBeLessThan(MIRROR_BLOCK_BYTES + 2_000);
    expect(described(pair.copy)).toEqual(described(pair.source));
    await pair.close();
  });

  it('is found if it goes through a memory map to a page that is dirty already', async () => {
    const libc = koffi.load(null);
    const { pair, file } = await copied(MIRROR_BLOCK_BYTES);
    const fd = fs.openSync(file, 'r+');
    const map = libc.func('uintptr_t mmap(uintptr_t, size_t, int, int, int, long)')(
      0,
      MIRROR_BLOCK_BYTES,
      3,
      1,
      fd,
      0,
    );
    const fill = libc.func('uintptr_t memset(uintptr_t, int, size_t)');
    fill(map, 1, 10);
    await age();
    // The receiver's sync would clean the page too, so the write comes before that.
    const sender = await pair.open();
    await sender.send(false);
    fill(map, 2, 10);
    await sender.send(true);
    await sender.end(1);
    await pair.catchUp();
    expect(fs.readFileSync(join(pair.copy, 'rows'))[0]).toBe(2);
    libc.func('int munmap(uintptr_t, size_t)')(map, MIRROR_BLOCK_BYTES);
    fs.closeSync(fd);
    await pair.close();
  });
});

it('passes over unchanged files, and still finds each change beside them', async () => {
  const { pair, file } = await copied(10);
  const sh = (script: string): Buffer => execFileSync('sh', ['-ec', script], { cwd: pair.source });
  sh('mkdir a; for name in kept edited removed linked; do echo 1 >a/$name; done');
  await age();
  const sender = await pair.open();
  await sender.send(true);
  await sender.end(1);
  await pair.catchUp();
  const index = readMirrorIndex(pair.home, pair.numbers.at(-1)!);
  expect([...scanFolder(pair.source, () => undefined, undefined, index).keys()]).toEqual(['', '/a']);
  for (const change of [
    'true',
    `echo 2 >a/edited; rm a/removed; ln a/linked second; rm ${file}; mkdir ${file}`,
    'mv a b',
  ]) {
    sh(change);
    await sender.send(true);
    await sender.end(1);
    await pair.catchUp();
    expect(described(pair.copy)).toEqual(described(pair.source));
  }
  await pair.close();
});

it('sends no block again after a first copy broke off', async () => {
  const pair = new Pair(dir, false);
  fs.writeFileSync(join(pair.source, 'rows'), bytesBy(dice, 8 * STRIPE_BYTES));
  pair.cutAfter = 6.5 * STRIPE_BYTES;
  await expect(pair.copyAnew()).rejects.toThrow();
  pair.cutAfter = Number.POSITIVE_INFINITY;
  expect(await pair.copyAnew()).toBeLessThan(3.1 * STRIPE_BYTES);
  expect(described(pair.copy)).toEqual(described(pair.source));
  await pair.close();
});

it('keeps to a bandwidth limit', async () => {
  const pair = new Pair(dir, false);
  fs.writeFileSync(join(pair.source, 'rows'), bytesBy(dice, 500_000));
  const sender = await pair.open(1_000_000);
  const began = performance.now();
  await sender.send(true);
  await sender.end(1);
  expect(performance.now() - began).toBeGreaterThan(350);
  await pair.close();
});

it('refuses an empty folder in the place of the source, but copies a source that was emptied (rule M7)', async () => {
  const { pair, file } = await copied(10);
  fs.renameSync(pair.source, `${pair.source}-disk`);
  await expect(pair.copyAnew()).rejects.toThrow('is missing: is its disk mounted?');
  fs.mkdirSync(join(pair.source, 'lost+found'), { recursive: true });
  await expect(pair.copyAnew()).rejects.toThrow('is a new, empty folder');
  expect(fs.readdirSync(pair.copy)).toEqual(['rows']);
  fs.rmSync(pair.source, { recursive: true });
  fs.renameSync(`${pair.source}-disk`, pair.source);
  fs.rmSync(file);
  await pair.copyAnew();
  expect(fs.readdirSync(pair.copy)).toEqual([]);
  await pair.close();
});

const put = (path: string, entry: Partial<IndexEntry> = {}): IndexChange => ({
  kind: 'put',
  path,
  entry: { ...BLANK_ENTRY, ...entry },
});

it.each<[string, IndexChange]>([
  ['a name that leads up', put('/..')],
  ['a path without a slash', put('x')],
  ['a character that would become a slash', put('/..\u012fx')],
  ['a path through a symbolic link', put('/out/x')],
  ['a symbolic link that turns into a folder', put('/out')],
  ['a link to a file outside', put('/x', { kind: 'link', target: '/out/x' })],
  ['data for a symbolic link', { kind: 'stripe', path: '/out', stripe: 0, sums: '' }],
  ['the removal of the top folder', { kind: 'remove', path: '' }],
])('refuses %s (rule M8)', (_, change) => {
  const tree = new MirrorIndex(newChecksumKey());
  tree.apply(put('/out', { kind: 'symlink', target: dir }));
  expect(() => tree.apply(change)).toThrow('does not match the copy');
});
