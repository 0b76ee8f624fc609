/**
 * The steps of `volumes.sh` that read the output of `du` and `stat`, with the system's coreutils and with
 * Rust's.
 */
import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { ok, type Result, run } from '../hosts/run.ts';
import { findRustCoreutils } from './rust-coreutils.ts';

const SCRIPT = join(import.meta.dirname, '../../cli/install/volumes.sh');
const MIB = 2 ** 20;
/** The script wants 256 MiB of spare room, so this size fits small volumes only. */
const SIZE = 258 * MIB;

const rust = await findRustCoreutils();
if ('why' in rust) console.warn(`left out: volumes.sh with Rust's coreutils, because ${rust.why}`);

let root: string;

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'shoal-volumes-'));
  mkdirSync(join(root, 'bin'));
});
afterEach(() => rmSync(root, { recursive: true }));

/**
 * Loads the script's functions with the action `true`, and then runs `step`. Programs in `bin` replace the
 * system's.
 */
function runStep(step: string): Promise<Result> {
  const env = { PATH: `${join(root, 'bin')}:${process.env.PATH}` };
  return run(['sh', '-c', `. "$0"; ${step}`, SCRIPT, 'true', root, String(SIZE)], { env });
}

function makeVolume(path: string, bytes: number): string {
  const folder = join(root, path, '_data');
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'rows'), randomBytes(bytes));
  return folder;
}

describe.for(['the system', 'Rust'])('with the coreutils of %s', (maker) => {
  beforeEach(({ skip }) => {
    if (maker !== 'Rust') return;
    if ('why' in rust) return skip(rust.why);
    for (const name of ['cut', 'du', 'stat', 'tr']) symlinkSync(rust.program, join(root, 'bin', name));
  });

  it('refuses a size that leaves the volumes no room', async () => {
    makeVolume('volumes/db', 4 * MIB);
    const { code, stderr } = await runStep('check_fit');
    expect(stderr).toContain('leave them no room to grow');
    expect(code).toBe(1);
  });

  it('does not count a volume that Docker mounts from elsewhere', async () => {
    makeVolume('volumes/db', 1);
    makeVolume('volumes/share', 4 * MIB);
    writeFileSync(join(root, 'volumes/share/opts.json'), '{"MountDevice":"/srv/share"}');
    expect(await runStep('check_fit')).toMatchObject({ code: 0, stderr: '' });
  });

  it('notes the inode and the exact birth of a copied folder and of its original', async () => {
    const folders = [makeVolume('new/db', 1), makeVolume('old/db', 1)];
    ok(await runStep('OLD=$root/old NEW=$root/new; note_successions'));
    const stats = folders.map((folder) => statSync(folder, { bigint: true }));
    const ids = stats.map(({ ino, birthtimeNs }) => `${ino}:${birthtimeNs}\n`);
    expect(readFileSync(join(root, 'new/db/._data.shoal-was'), 'utf8')).toBe(ids.join(''));
  });
});

it('does not take volumes for empty if du fails', async () => {
  makeVolume('volumes/db', 1);
  writeFileSync(join(root, 'bin/du'), '#!/bin/sh\nexit 1\n', { mode: 0o755 });
  const { code, stderr } = await runStep('check_fit');
  expect(stderr).toContain('the size of the volumes cannot be measured');
  expect(code).toBe(1);
});
