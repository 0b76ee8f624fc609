/** Tells a file that all checkouts of a project share from one of which each has its own copy. */

import { spawnSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { realpathSync, statSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { fileIdentity, identityWithoutDevice } from '../../../protocol/base/formats/local-files.ts';

const MAX_WAIT_MS = 2_000;

const git = (cwd: string, ...args: string[]) =>
  spawnSync('git', ['--literal-pathspecs', ...args], { cwd, encoding: 'utf8', timeout: MAX_WAIT_MS });

/**
 * Names this copy of a file of the project in `folder`. Undefined if git tracks the file. All pipelines count
 * as one, since each run may get a new machine and path. A person's copy is known by git's user, or else by
 * the folder that it lies in.
 */
export function untrackedCopyOf(path: string, folder: string, isPipeline: boolean): string | undefined {
  const real = tryOr('', () => realpathSync(path));
  const home = tryOr('', () => identityWithoutDevice(fileIdentity(statSync(dirname(real)))));
  if (real === '' || home === '') return undefined;
  const isInGit = git(folder, 'rev-parse', '--git-dir').status === 0;
  if (isInGit && mayBeTracked(real)) return undefined;
  const owner = isPipeline ? '' : (isInGit && git(folder, 'config', 'user.email').stdout) || home;
  return hash('sha256', owner).slice(0, 16);
}

function mayBeTracked(path: string): boolean {
  const { status } = git(dirname(path), 'ls-files', '--error-unmatch', '--', basename(path));
  return status === 0 || status === null;
}
