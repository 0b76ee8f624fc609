/** Copies the protocol and its simulator into temporary folders, to plant one bug in each. */
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

const ROOT = join(import.meta.dirname, '../..');
const PARTS = [
  'protocol',
  'sim',
  'agent',
  'cli',
  'test',
  'examples',
  'package.json',
  'tsconfig.json',
  'vitest.config.ts',
];

/** Copies what a run needs from this tree or from such a copy. The caller removes it. */
export function copyTree(root = ROOT): string {
  const copy = mkdtempSync(join(tmpdir(), 'shoal-planted-'));
  for (const part of PARTS) {
    mkdirSync(dirname(join(copy, part)), { recursive: true });
    if (existsSync(join(root, part)))
      cpSync(join(root, part), join(copy, part), {
        recursive: true,
        filter: (path) => path !== import.meta.dirname,
      });
  }
  symlinkSync(join(ROOT, 'node_modules'), join(copy, 'node_modules'));
  return copy;
}

export const removeCopy = (copy: string): void => rmSync(copy, { recursive: true, force: true });

/**
 * Applies a patch, or only tries it with `isTrial`. Throws an error that names the patch if its code has
 * changed.
 */
export function applyPatch(copy: string, patch: string, isTrial = false): void {
  // Git must not take the copy for a part of another repository.
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('GIT_')));
  const { status, stderr, error } = spawnSync(
    'git',
    ['apply', ...(isTrial ? ['--check'] : []), '-p1', patch],
    {
      cwd: copy,
      env,
      encoding: 'utf8',
    },
  );
  if (status === 0) return;
  throw new Error(`${patch} no longer applies, mend it against the present code: ${error ?? stderr.trim()}`);
}
