/**
 * Makes the bundle of a checkout, and points `.build/current` to it. `cli/shoal` runs this file when a source
 * or the commit has changed. Each bundle has its own folder, since a running agent loads further parts of its
 * version later.
 */
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { basename, join } from 'node:path';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { reflogOf } from './build.ts';
import { bundle } from './bundle.ts';

const ROOT = join(import.meta.dirname, '../../..');
const BUILDS = join(ROOT, '.build');
/**
 * A younger bundle stays, since another command may be making or starting it, or an agent of a test host may
 * use it unseen.
 */
const YOUNG_MS = 2 * 3_600_000;

mkdirSync(BUILDS, { recursive: true });
const out = mkdtempSync(join(BUILDS, 'bundle-'));
try {
  const reflog = reflogOf(ROOT);
  if (reflog !== undefined) symlinkSync(reflog, join(out, 'reflog'));
  // Written before the sources are read, so that a source which changes meanwhile is newer.
  writeFileSync(join(out, 'begun'), '');
  await bundle(out, true);
  chmodSync(out, 0o755);
  symlinkSync(basename(out), join(out, 'link'));
  renameSync(join(out, 'link'), join(BUILDS, 'current'));
} catch (error) {
  rmSync(out, { recursive: true, force: true });
  throw error;
}
removeUnused();

/** Removes old bundles that no process names in its command line. */
function removeUnused(): void {
  const commands = readdirSync('/proc').map(commandOf).join();
  for (const name of readdirSync(BUILDS).filter((name) => name.startsWith('bundle-'))) {
    const folder = join(BUILDS, name);
    const ageMs = Date.now() - (statSync(folder, { throwIfNoEntry: false })?.mtimeMs ?? 0);
    if (ageMs > YOUNG_MS && !commands.includes(name)) rmSync(folder, { recursive: true, force: true });
  }
}

function commandOf(pid: string): string {
  return tryOr('', () => readFileSync(`/proc/${pid}/cmdline`, 'utf8'));
}
