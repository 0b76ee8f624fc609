/** The files on the disk tell whether a task has written to a volume (rule D19). */
import { mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { hasWrittenFile } from '../../../agent/drivers/engine/docker/written.ts';

const DAY_MS = 86_400_000;

/** A name, its content, and how long ago an image got it. Without an age, the task has written it. */
type File = [name: string, text: string, ageMs?: number];

it.each<[string, File[], boolean, boolean]>([
  ['a file in a folder', [['a/b', 'row']], false, true],
  ['a file that was copied with its time', [['a', 'row', DAY_MS]], false, true],
  ['an empty file of the task', [['marker', '']], false, true],
  ['an empty file of the image', [['prepared', '', DAY_MS]], false, false],
  ["a shell's history", [['.bash_history', 'ls']], false, false],
  ['the mount point of a config', [['mounted', '']], false, false],
  [
    "the image's files",
    [
      ['settings', 'light', DAY_MS],
      ['ahead', 'x', -DAY_MS],
    ],
    true,
    false,
  ],
  [
    "a change to the image's file",
    [
      ['settings', 'light', DAY_MS],
      ['settings', 'night'],
    ],
    true,
    true,
  ],
  [
    "a file beside the image's",
    [
      ['settings', 'light', DAY_MS],
      ['note', 'x'],
    ],
    true,
    true,
  ],
])('a volume with %s', async (_, files, isSeeded, isWritten) => {
  const volume = mkdtempSync(join(tmpdir(), 'shoal-written-'));
  onTestFinished(() => rmSync(volume, { recursive: true }));
  const folder = join(volume, '_data');
  for (const [name, text, ageMs] of files) {
    const path = join(folder, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
    if (ageMs) utimesSync(path, new Date(), new Date(Date.now() - ageMs));
  }
  expect(await hasWrittenFile(folder, [join(folder, 'mounted')], isSeeded, { createdAt: Date.now() })).toBe(
    isWritten,
  );
});

const MINUTE_MS = 60_000;

it.each<[string, { volume: number; created: number; started?: number }, boolean]>([
  ["came with the image's copy", { volume: 0, created: 0, started: -MINUTE_MS }, false],
  ['was unpacked as soon as the task had started', { volume: 2_000, created: 2_000, started: 1_000 }, true],
  ['was unpacked in an earlier container', { volume: 5 * MINUTE_MS, created: 0 }, true],
  ['was replaced in place', { volume: 0, created: 5 * MINUTE_MS }, true],
])('a file with an old date that %s', async (_, ages, isWritten) => {
  const volume = mkdtempSync(join(tmpdir(), 'shoal-written-'));
  onTestFinished(() => rmSync(volume, { recursive: true }));
  const [folder, now] = [join(volume, '_data'), Date.now()];
  mkdirSync(folder);
  writeFileSync(join(folder, 'photo'), 'x');
  utimesSync(join(folder, 'photo'), new Date(), new Date(now - DAY_MS));
  utimesSync(volume, new Date(), new Date(now - ages.volume));
  const startedAt = ages.started === undefined ? undefined : now - ages.started;
  expect(await hasWrittenFile(folder, [], true, { createdAt: now - ages.created, startedAt })).toBe(
    isWritten,
  );
});
