/**
 * Looks at a project's file or folder on this host: can it be mounted, and does it equal a copy (rule D6)?
 */

import { lstatSync, readdirSync, readFileSync, realpathSync, type Stats, statSync } from 'node:fs';
import { join } from 'node:path';
import type { EngineConfinement } from '../../../protocol/base/engine.ts';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { isPathWithin } from '../../../protocol/base/formats/folder.ts';
import { fileIdentity, identityWithoutDevice } from '../../../protocol/base/formats/local-files.ts';
import { MAX_PACKED_FILES, unpackFolder } from '../../../protocol/model/files/folder.ts';
import type { FileContent } from './write.ts';

/** Metadata by absolute path. */
export type TreeStats = Map<string, Stats>;

/**
 * Lists a path with all that is below it, but not much more than a copy can have. Links are followed, as for
 * the copy.
 */
export function statTree(root: string): TreeStats {
  const listing: TreeStats = new Map();
  const add = (path: string): void => {
    const stats = listing.size > MAX_PACKED_FILES ? null : tryOr(null, () => statSync(path));
    if (!stats) return;
    listing.set(path, stats);
    const names = stats.isDirectory() ? tryOr([], () => readdirSync(path)) : [];
    for (const name of names.slice(0, MAX_PACKED_FILES)) add(join(path, name));
  };
  add(root);
  return listing;
}

export const inodeIdOf = (stats: Stats): string => identityWithoutDevice(fileIdentity(stats));

/**
 * True if a project's path may be mounted directly. It may not with SELinux, where Docker would relabel the
 * user's files, nor with a snap, which sees only parts of its host, nor if the path has become a symlink,
 * which may lead anywhere.
 */
export const canMountDirectly = (path: string, { hasSelinux, isSnap }: EngineConfinement): boolean =>
  !hasSelinux && !isSnap && tryOr(false, () => realpathSync(path) === path);

/**
 * True if a symlink below `root` points outside it. That link would be broken in a container, whereas the
 * copy contains its target.
 */
export const hasEscapingSymlink = (root: string): boolean =>
  [...statTree(root).keys()].some((path) =>
    tryOr(false, () => lstatSync(path).isSymbolicLink() && !isPathWithin(realpathSync(path), root)),
  );

/** Compares names and content. Only files of the expected size are read. */
export function matchesStoredCopy(
  root: string,
  listing: TreeStats,
  { bytes, isFolder }: FileContent,
): boolean {
  const entries = isFolder
    ? [{ path: '', content: undefined }, ...unpackFolder(bytes)]
    : [{ path: '', content: bytes }];
  if (entries.length !== listing.size) return false;
  return entries.every(({ path, content }) => {
    const stats = listing.get(join(root, path));
    if (!content) return stats?.isDirectory();
    if (!stats?.isFile() || stats.size !== content.length) return false;
    return tryOr(false, () => readFileSync(join(root, path)).equals(content));
  });
}
