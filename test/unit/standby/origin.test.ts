/** A standby knows the folder that it was made from (rule F6). */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import {
  decodeStandbyOrigin,
  encodeStandbyOrigin,
  identifyFolder,
  isSourceReplaced,
  type StandbyOrigin,
} from '../../../agent/data/standby/origin.ts';
import { stagingFolder, swapInStagingFolder } from '../../../agent/drivers/engine/replace-folder.ts';

let [root, folder] = ['', ''];
let standby: StandbyOrigin;

const originNow = (from = 'owner'): StandbyOrigin =>
  decodeStandbyOrigin(
    encodeStandbyOrigin({ from, line: 1, sources: new Map([['data', identifyFolder(folder)]]) }),
  )!;
const isOther = (from?: string): boolean => isSourceReplaced(standby, originNow(from), 'data');

function fill(path: string): void {
  mkdirSync(path);
  writeFileSync(join(path, 'rows'), 'orders');
}

function beginAnew(): void {
  renameSync(folder, join(root, 'unmounted'));
  fill(folder);
}

function restore(): Promise<void> {
  fill(stagingFolder(folder));
  return swapInStagingFolder(folder);
}

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'shoal-origin-'));
  folder = join(root, '_data');
  fill(folder);
  standby = originNow();
});
afterEach(() => rmSync(root, { recursive: true }));

it('is the same folder whatever its files are', () => {
  rmSync(join(folder, 'rows'));
  expect([isOther(), originNow().sources.get('data')?.isEmpty]).toEqual([false, true]);
});

it('is another folder if the task has begun anew, but not after a move', () => {
  beginAnew();
  expect([isOther(), isOther('target')]).toEqual([true, false]);
});

it('follows a restore over its folder', async () => {
  await restore();
  expect(isOther()).toBe(false);
});

it('does not follow a restore after its folder was lost', async () => {
  beginAnew();
  await restore();
  expect(isOther()).toBe(true);
});

it('follows the copy that `host volumes` has made, also of a restored folder, but no later folder', async () => {
  await restore();
  standby = originNow();
  const idOf = (path: string): string =>
    execFileSync('sh', ['-c', 'stat -c %i:%.9W "$0" | tr -d .', path], { encoding: 'utf8' });
  beginAnew();
  writeFileSync(join(root, '._data.shoal-was'), idOf(folder) + idOf(join(root, 'unmounted')));
  expect(isOther()).toBe(false);
  renameSync(folder, join(root, 'copied'));
  fill(folder);
  expect(isOther()).toBe(true);
});

it('follows a note with births in whole seconds, but not one of another second', () => {
  const inSeconds = (path: string, later = 0n): string => {
    const { ino, birthtimeNs } = statSync(path, { bigint: true });
    return `${ino}:${birthtimeNs / 1_000_000_000n + later}\n`;
  };
  const original = join(root, 'unmounted');
  const note = join(root, '._data.shoal-was');
  const { ino, birthtimeNs } = statSync(folder, { bigint: true });
  standby = decodeStandbyOrigin(`owner 1 data,${ino}:${birthtimeNs},,0`)!;
  beginAnew();
  writeFileSync(note, inSeconds(folder) + inSeconds(original));
  expect(isOther()).toBe(false);
  writeFileSync(note, inSeconds(folder) + inSeconds(original, 1n));
  expect(isOther()).toBe(birthtimeNs !== 0n);
});
