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

/** Unpacks these folders of its sources into a new folder, which the caller removes. */
export function unpackPrevious(...parts: string[]): string {
  const folder = mkdtempSync(join(tmpdir(), 'shoal-previous-'));
  const unpack = `git archive ${PREVIOUS.commit} package.json ${parts.join(' ')} | tar -x -C "$0"`;
  execFileSync('sh', ['-c', unpack, folder], { cwd: REPO });
  symlinkSync(join(REPO, 'node_modules'), join(folder, 'node_modules'));
  return folder;
}

/** Returns the exports of these files together. Their paths begin at `folder`. */
export function loadFrom<Exports>(folder: string, ...files: string[]): Exports {
  const load = createRequire(join(folder, 'package.json'));
  return Object.assign({}, ...files.map((file) => load(`./${file}`)));
}

/** Like `loadFrom`, for modules of the core, which import nothing later on. */
export function loadPrevious<Exports>(...files: string[]): Exports {
  const folder = unpackPrevious('agent', 'protocol', 'sim');
  try {
    return loadFrom(folder, ...files);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
