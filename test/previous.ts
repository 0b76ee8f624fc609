/** Loads modules of the previous release from git's history, so that tests can run its own code. */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { RELEASES } from './cli/stored/releases.ts';

const REPO = join(import.meta.dirname, '..');

export const PREVIOUS = RELEASES.at(-1)!;

/** False in a shallow clone, which `git fetch --unshallow` completes. */
export const hasPreviousSources = (): boolean =>
  spawnSync('git', ['-C', REPO, 'cat-file', '-e', `${PREVIOUS.commit}^{commit}`]).status === 0;

/** Returns the exports of these files together. Their paths begin at the project's root. */
export function loadPrevious<Exports>(...files: string[]): Exports {
  const folder = mkdtempSync(join(tmpdir(), 'shoal-previous-'));
  try {
    const unpack = `git archive ${PREVIOUS.commit} package.json agent protocol sim | tar -x -C "$0"`;
    execFileSync('sh', ['-c', unpack, folder], { cwd: REPO });
    symlinkSync(join(REPO, 'node_modules'), join(folder, 'node_modules'));
    const load = createRequire(join(folder, 'package.json'));
    return Object.assign({}, ...files.map((file) => load(`./${file}`)));
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
