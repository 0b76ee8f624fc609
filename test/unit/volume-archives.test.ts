/**
 * Archives that a restore takes, archives that it refuses with nothing lost, and what a broken copy leaves.
 */
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import { afterAll, beforeEach, describe, expect, it } from 'vitest';
import { createTrailerBuilder, FAILED_BACKUP_TRAILER } from '../../agent/between/bulk/trailer.ts';
import { writeVolume } from '../../agent/data/tar/write.ts';
import { withVolumeArrivals } from '../../agent/data/volumes/arrivals.ts';
import { awaitSessionSuccess } from '../../agent/drivers/engine/copy.ts';
import { openEngine } from '../../agent/drivers/engine/engine.ts';
import { replaceableMarkPath } from '../../agent/drivers/engine/replace-folder.ts';
import type { ContainerPlan, EngineEvent } from '../../protocol/base/engine.ts';

const dir = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'shoal-archives-')));
const source = join(dir, 'source');
const rows = randomBytes(40_000);
fs.mkdirSync(join(source, 'sub'), { recursive: true });
fs.writeFileSync(join(source, 'rows'), rows);
fs.writeFileSync(join(source, 'sub', `${'long'.repeat(30)} ü`), 'second');
fs.symlinkSync(dir, join(dir, 'link'));
fs.writeFileSync(join(dir, 'file'), 'outside');

const tar = (...args: string[]): Buffer =>
  execFileSync('tar', ['-cf', '-', '-C', source, ...args], { stdio: 'pipe' });
const plain = tar('--sort=name', '.');
const sum = createTrailerBuilder();
sum.add(plain);
const backup = Buffer.concat([plain, sum.trailer()]);
const halves = [plain.subarray(0, 9_000), plain.subarray(9_000)];
const SKIPPABLE = Buffer.from('502a4d180400000000000000', 'hex');

let root: string;
let noted: string[];
const open = () =>
  withVolumeArrivals(
    openEngine(`process:${root}`, { mesh: () => 'mesh', host: 'host' }),
    `${root}.json`,
    async (volume) => void noted.push(volume),
  );
const volumes = (): string[] => fs.readdirSync(join(root, '.volumes')).sort();
const inVolume = (...path: string[]): string => join(root, '.volumes', 'data', ...path);

beforeEach(() => {
  root = fs.mkdtempSync(join(dir, 'host-'));
  noted = [];
  fs.mkdirSync(inVolume(), { recursive: true, mode: 0o750 });
  fs.writeFileSync(inVolume('old'), 'old');
});

afterAll(() => fs.rmSync(dir, { recursive: true, force: true }));

async function write(archive: Buffer, volume = 'data', mayReplace = true, piece = 4_099): Promise<void> {
  const session = await writeVolume(open(), volume, mayReplace);
  for (let at = 0; at < archive.length; at += piece) await session.write(archive.subarray(at, at + piece));
  session.endInput();
  await awaitSessionSuccess(session);
}

const flipped = (archive: Buffer, at: number): Buffer =>
  Buffer.from(archive.map((byte, i) => (i === at ? ~byte : byte)));

it.each(
  Object.entries({
    'a backup': backup,
    'a backup with gzip': gzipSync(backup),
    'a backup with zstd': zstdCompressSync(backup),
    'a plain tar': plain,
    'a pax archive with gzip': gzipSync(tar('--format=pax', '.')),
    'a tar without padding': tar('-b1', '.'),
    'gzip in two members': Buffer.concat(halves.map((half) => gzipSync(half))),
    'zstd in several frames': Buffer.concat(halves.flatMap((half) => [SKIPPABLE, zstdCompressSync(half)])),
  }),
)('restores %s', async (_, archive) => {
  await write(archive);
  expect(fs.readdirSync(inVolume()).sort()).toEqual(['rows', 'sub']);
  expect(fs.readFileSync(inVolume('rows')).equals(rows)).toBe(true);
  expect(fs.readdirSync(inVolume('sub'))).toEqual(fs.readdirSync(join(source, 'sub')));
  expect([volumes(), noted]).toEqual([['data'], ['data']]);
});

it('recognises compression in data that comes byte by byte', async () => {
  const small = tar('sub', '-C', dir, 'file');
  await write(Buffer.concat([SKIPPABLE, zstdCompressSync(small)]), 'data', true, 1);
  expect(fs.readFileSync(inVolume('file'), 'utf8')).toBe('outside');
  // The archive has no entry for its top folder.
  expect(fs.statSync(inVolume()).mode & 0o777).toBe(0o750);
});

const CUT = 'truncated or damaged';
it.each<[string, Buffer, string]>([
  ['a tar that is cut inside a file', plain.subarray(0, 20_480), CUT],
  ['a tar that is cut between two files', plain.subarray(0, 1_024 + 40_448), CUT],
  ['a cut tar in sound gzip', gzipSync(plain.subarray(0, 1_024 + 40_448)), CUT],
  ['a backup that is cut inside its trailer', backup.subarray(0, -100), CUT],
  ['a backup with a changed byte', flipped(backup, 5_000), CUT],
  ['a tar with a damaged header', flipped(plain, 520), CUT],
  ['the output of a failed backup', Buffer.concat([plain, FAILED_BACKUP_TRAILER]), CUT],
  ['two tars in a row', Buffer.concat([plain, plain]), CUT],
  ['gzip without its checksum', gzipSync(plain).subarray(0, -6), CUT],
  ['gzip with a changed byte', flipped(gzipSync(plain), 5_000), CUT],
  ['cut zstd', zstdCompressSync(plain).subarray(0, -2), CUT],
  ['no data', Buffer.alloc(0), 'there is no data'],
  ['an empty tar', Buffer.alloc(10_240), 'has no files'],
  ['an SQL dump', gzipSync('INSERT INTO orders;\n'.repeat(100)), 'is not a tar'],
  [
    'xz',
    Buffer.concat([Buffer.from('fd377a585a00', 'hex'), rows]),
    'not a tar archive, either plain or compressed with gzip or zstd',
  ],
  ['a path that leads up', tar('-P', '../file'), 'a path with `..`'],
  [
    'a path through a link',
    tar('-C', dir, '--transform=s,^file,link/escaped,', 'link', 'file'),
    'link/escaped',
  ],
  ['files that are one folder too deep', tar('-C', dir, 'source'), 'are in source/'],
])('refuses %s, and keeps the volume', async (_, archive, why) => {
  await expect(write(archive)).rejects.toThrow(new RegExp(`${why}.*: nothing was replaced$`));
  expect([volumes(), fs.readdirSync(inVolume()), noted]).toEqual([['data'], ['old'], []]);
  expect(fs.existsSync(join(dir, 'escaped'))).toBe(false);
});

it('keeps an absolute path inside the volume', async () => {
  const outside = join(dir, 'absolute');
  await write(tar('-P', `--transform=s,^sub,${outside},`, 'rows', 'sub'));
  expect([fs.existsSync(outside), fs.existsSync(inVolume(outside))]).toEqual([false, true]);
});

it('restores into the folder that a symbolic link names, and keeps the link', async () => {
  const link = join(root, 'link');
  fs.symlinkSync(inVolume(), link);
  await write(plain, link);
  expect([fs.lstatSync(link).isSymbolicLink(), fs.existsSync(inVolume('rows'))]).toEqual([true, true]);
});

it('a move takes only a backup, and a broken copy leaves no volume', async () => {
  await expect(write(plain, 'new', false)).rejects.toThrow(CUT);
  const session = await writeVolume(open(), 'new', false);
  await session.write(backup);
  session.close();
  await expect(awaitSessionSuccess(session)).rejects.toThrow('nothing was replaced');
  expect([volumes(), noted]).toEqual([['data'], []]);
});

/** The kernel dates files by a clock with ticks of some milliseconds. */
const nextTick = (): Promise<void> => sleep(20);

describe.each(['this version', '0.7'])('the copy that a move of %s has brought', (version) => {
  beforeEach(async () => {
    fs.rmSync(inVolume('old'));
    await write(backup, 'data', false);
    if (version === '0.7') fs.writeFileSync(replaceableMarkPath(inVolume()), '');
    await nextTick();
  });

  it('gives way to the next move after it was only read', async () => {
    execFileSync('tar', ['-cf', join(root, 'saved.tar'), '-C', inVolume(), '.']);
    await write(backup, 'data', false);
  });

  it.each<[string, () => void]>([
    ['a new file in a subfolder', () => fs.writeFileSync(inVolume('sub', 'mine'), 'mine')],
    [
      'a write that puts the mtime back',
      () => {
        fs.appendFileSync(inVolume('rows'), 'mine');
        fs.utimesSync(inVolume('rows'), 1, 1);
      },
    ],
  ])('stays after %s, also if that comes during the next move', async (_, change) => {
    const session = await writeVolume(open(), 'data', false);
    change();
    await session.write(backup);
    session.endInput();
    await expect(awaitSessionSuccess(session)).rejects.toThrow('shoal volume backup data');
    await expect(writeVolume(open(), 'data', false)).rejects.toThrow('shoal volume backup data');
  });
});

it('a move replaces no older folder that has taken the place of its own copy', async () => {
  await write(backup, 'new', false);
  const folder = join(root, '.volumes', 'new');
  fs.rmSync(folder, { recursive: true });
  fs.renameSync(inVolume(), folder);
  await expect(write(backup, 'new', false)).rejects.toThrow('shoal volume backup new');
});

it('no deploy finds a volume that is arriving, no task starts on it, and the next agent deletes it', async () => {
  const killed = open();
  for (const volume of ['new', 'data']) {
    const { real } = await killed.arrive(volume);
    fs.mkdirSync(join(dirname(real), `.${volume}.shoal-new`, 'half'), { recursive: true });
  }
  const next = open();
  expect(await next.volumes(['data', 'new'], false)).toMatchObject([{ name: 'data' }]);
  const events: EngineEvent[] = [];
  next.start((event) => events.push(event));
  const container = {
    name: 'db',
    claim: 'db',
    volumes: [{ name: 'new', mayCreate: false }],
  } as ContainerPlan;
  next.perform({ op: 'start', container });
  await expect.poll(volumes).toEqual(['data']);
  await expect.poll(() => events).toContainEqual(expect.objectContaining({ isBlocked: true }));
  expect([fs.readdirSync(inVolume()), noted]).toEqual([['old'], []]);
  await next.close();
});
