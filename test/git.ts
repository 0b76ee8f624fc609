/** Asks git which sources the long tests run on, and which files have changed. */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';

export interface Sources {
  /** Empty outside a clone. */
  commit: string;
  /** The digest of uncommitted changes and untracked files. Empty: there are none. */
  changes: string;
}

function git(root: string, ...args: string[]): string | undefined {
  const { status, stdout } = spawnSync('git', args, { cwd: root, encoding: 'utf8', maxBuffer: Infinity });
  return status === 0 ? stdout.trim() : undefined;
}

export const commitOf = (root: string, name: string): string | undefined =>
  git(root, 'rev-parse', '--verify', '--end-of-options', `${name}^{commit}`);

/** Returns the commit at which this branch has left the main branch. */
export const baseOf = (root: string): string | undefined =>
  git(root, 'merge-base', 'HEAD', 'origin/main') ?? git(root, 'merge-base', 'HEAD', 'main');

/** Lists the files that differ from a commit, untracked ones too. A moved file is listed under both names. */
export function changedSince(root: string, commit: string): string[] {
  const lists = [
    git(root, 'diff', '--name-only', '--no-renames', '-z', commit, '--'),
    git(root, 'ls-files', '--others', '--exclude-standard', '-z'),
  ];
  if (lists.includes(undefined)) throw new Error(`git cannot list the changes since ${commit}`);
  return [...new Set(lists.join('\0').split('\0'))].filter(Boolean).sort();
}

export function sourcesOf(root: string): Sources {
  const commit = commitOf(root, 'HEAD') ?? '';
  const files = commit === '' ? [] : changedSince(root, commit);
  const digest = createHash('sha256');
  for (const file of files) {
    const stat = statSync(join(root, file), { throwIfNoEntry: false });
    digest.update(`${file}\0${stat?.mode}\0${stat?.size}\0`);
    if (stat?.isFile()) digest.update(readFileSync(join(root, file)));
  }
  return { commit, changes: files.length === 0 ? '' : digest.digest('hex') };
}

export const isSame = (a: Sources, b: Sources): boolean => a.commit === b.commit && a.changes === b.changes;

export function nameOf({ commit, changes }: Sources): string {
  if (commit === '') return 'sources outside git';
  return `commit ${commit.slice(0, 8)}${changes && ` with uncommitted changes ${changes.slice(0, 8)}`}`;
}
