/** Names a build, since many commits have the same version number. */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';

const FOLDERS = ['agent', 'cli', 'protocol'];
const MANIFESTS = ['package.json', 'package-lock.json'];
/**
 * `git archive` writes the commit into this file (see `.gitattributes`). npm installs from GitHub by such an
 * archive.
 */
const ARCHIVED_COMMIT = 'cli/setup/bundle/commit.txt';

/**
 * Returns the commit of the sources in `root`, such as `3940b113`. Unless git confirms that they are
 * unchanged, a digest of them follows: `3940b113+5c1e07`, or `nogit+5c1e07` without a commit.
 */
export function buildOf(root: string): string {
  const head = git(root, 'rev-parse', '--verify', 'HEAD');
  const commit = /^[0-9a-f]{8}/.exec(head ?? textOf(join(root, ARCHIVED_COMMIT)))?.[0] ?? 'nogit';
  const status = ['status', '--porcelain', '--untracked-files=normal', '--', ...FOLDERS, ...MANIFESTS];
  return head !== undefined && git(root, ...status) === '' ? commit : `${commit}+${digestOf(root)}`;
}

/** Returns the path of git's reflog of HEAD, which changes with each commit and checkout. */
export function reflogOf(root: string): string | undefined {
  const path = git(root, 'rev-parse', '--git-path', 'logs/HEAD');
  return path === undefined ? undefined : resolve(root, path);
}

/**
 * Returns undefined if git is missing or fails, or if `root` merely lies inside another project's repository.
 */
function git(root: string, ...args: string[]): string | undefined {
  if (!existsSync(join(root, '.git'))) return undefined;
  // In a git hook these variables name the caller's repository.
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('GIT_')));
  const { status, stdout } = spawnSync('git', ['--no-optional-locks', ...args], {
    cwd: root,
    env,
    encoding: 'utf8',
  });
  return status === 0 ? stdout.trim() : undefined;
}

function digestOf(root: string): string {
  const sources = FOLDERS.flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map(({ parentPath, name }) => relative(root, join(parentPath, name)))
      .filter((path) => !path.includes('/node_modules/')),
  );
  const hash = createHash('sha256');
  for (const path of [...MANIFESTS, ...sources].sort()) hash.update(`${path}\0${textOf(join(root, path))}\0`);
  return hash.digest('hex').slice(0, 6);
}

const textOf = (file: string): string => (existsSync(file) ? readFileSync(file, 'utf8') : '');
