/** Tells a file that all checkouts of a project share from one of which each has its own copy. */

import { spawnSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { realpathSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { MAX_GIT_MS } from '../../base/process/git.ts';

const git = (cwd: string, ...args: string[]) =>
  spawnSync('git', ['--literal-pathspecs', ...args], { cwd, encoding: 'utf8', timeout: MAX_GIT_MS });

/**
 * Names this copy of a file of the project in `folder`, by git's user or else by the login name. All
 * pipelines count as one user. Machine and path play no part, since a script may get new ones for each run.
 * Undefined if git tracks the file.
 */
export function untrackedCopyOf(path: string, folder: string, env: NodeJS.ProcessEnv): string | undefined {
  const real = tryOr('', () => realpathSync(path));
  if (real === '') return undefined;
  const isInGit = git(folder, 'rev-parse', '--git-dir').status === 0;
  if (isInGit && mayBeTracked(real)) return undefined;
  const login = env['LOGNAME'] ?? env['USER'] ?? env['USERNAME'] ?? '';
  const owner = env['CI'] ? '' : (isInGit && git(folder, 'config', 'user.email').stdout) || login;
  return hash('sha256', owner).slice(0, 16);
}

function mayBeTracked(path: string): boolean {
  const { status } = git(dirname(path), 'ls-files', '--error-unmatch', '--', basename(path));
  return status === 0 || status === null;
}
