/** Tells a file that all checkouts of a project share from one of which each has its own copy. */

import { spawnSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { realpathSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';

const MAX_WAIT_MS = 2_000;

const git = (cwd: string, ...args: string[]) =>
  spawnSync('git', ['--literal-pathspecs', ...args], { cwd, encoding: 'utf8', timeout: MAX_WAIT_MS });

/**
 * Names this copy of a file by git's user. Machine and path play no part, since a pipeline may get new ones
 * for each run. Undefined if git tracks the file, or knows nothing of the project in `folder`.
 */
export function untrackedCopyOf(path: string, folder: string): string | undefined {
  const real = tryOr('', () => realpathSync(path));
  if (real === '' || git(folder, 'rev-parse', '--git-dir').status !== 0) return undefined;
  const { status } = git(dirname(real), 'ls-files', '--error-unmatch', '--', basename(real));
  if (status === 0 || status === null) return undefined;
  return hash('sha256', git(folder, 'config', 'user.email').stdout).slice(0, 16);
}
