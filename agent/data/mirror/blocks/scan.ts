/**
 * Lists and describes the entries of a folder, as tar does: without sockets, and without following symbolic
 * links.
 */
import {
  type BigIntStats,
  closeSync,
  constants,
  lstatSync,
  openSync,
  readdirSync,
  readlinkSync,
} from 'node:fs';
import { errnoCodeOf, fastFileStamp, getXattr, xattrNames } from './linux.ts';
import type { FileEntryType, IndexEntry, IndexNode, MirrorIndex } from './tree.ts';

export interface ScannedEntry extends FileEntryType {
  stamp: string;
  /** the room that a file's data takes */
  bytes: number;
}

/** Joins a folder of this host and a path of the index. */
export const pathOnDisk = (folder: string, path: string): Buffer =>
  Buffer.concat([Buffer.from(folder), Buffer.from(path, 'latin1')]);

export const fileStamp = ({ ino, size, ctimeNs }: BigIntStats): string => `${ino}:${size}:${ctimeNs}`;

/** True for the errors of an entry that a running task has removed or replaced since it was listed. */
export const isFileGoneError = (error: unknown): boolean =>
  ['ENOENT', 'ENOTDIR', 'ELOOP', 'EINVAL', 'ENXIO', 'ENODATA', 'ESTALE'].includes(errnoCodeOf(error));

/** Null for a socket. */
export function entryTypeOf(place: Buffer, stats: BigIntStats): FileEntryType | null {
  const type = Number(stats.mode) & constants.S_IFMT;
  if (type === constants.S_IFREG) return { kind: 'file', target: '' };
  if (type === constants.S_IFDIR) return { kind: 'folder', target: '' };
  if (type === constants.S_IFLNK) return { kind: 'symlink', target: readlinkSync(place, 'latin1') };
  return type === constants.S_IFSOCK ? null : { kind: 'node', target: `${type}:${stats.rdev}` };
}

/**
 * Lists the names in a folder, except files whose stamp matches the index. Sets `isUnchanged` on the folder's
 * nodes in the index.
 */
function changedNames(place: Buffer, known: IndexNode['children'], onEntry?: () => void): string[] {
  const names = readdirSync(place, 'latin1');
  if (!known) return names;
  const fd = openSync(place, constants.O_RDONLY | constants.O_DIRECTORY | constants.O_NOFOLLOW);
  try {
    let count = 0;
    for (const [name, node] of known) {
      if (++count % 100 === 0) onEntry?.();
      node.isUnchanged = node.entry.kind === 'file' && fastFileStamp(fd, name) === node.entry.stamp;
    }
  } finally {
    closeSync(fd);
  }
  return names.filter((name) => !known.get(name)?.isUnchanged);
}

/**
 * Lists each folder before its entries, and leaves out the unchanged files of `index`. `onGone` hears of
 * entries that vanish meanwhile; `onEntry` may throw to end the scan.
 */
export function scanFolder(
  folder: string,
  onGone: (path: string) => void,
  onEntry?: () => void,
  index?: MirrorIndex,
): Map<string, ScannedEntry> {
  const found = new Map<string, ScannedEntry>();
  const firstNames = new Map<string, string>();
  const waiting = [''];
  const look = (path: string): void => {
    const place = pathOnDisk(folder, path);
    const stats = lstatSync(place, { bigint: true });
    const shape = entryTypeOf(place, stats);
    if (shape?.kind === 'folder') {
      const names = changedNames(place, index?.get(path)?.children, onEntry);
      for (const name of names.sort().reverse()) waiting.push(`${path}/${name}`);
    } else if (path === '') throw new Error(`${folder} is not a folder: copy the file to its host yourself`);
    else if (shape && stats.nlink > 1n) {
      const inode = `${stats.dev}:${stats.ino}`;
      const target = firstNames.get(inode);
      if (target !== undefined) return void found.set(path, { kind: 'link', target, stamp: '', bytes: 0 });
      firstNames.set(inode, path);
    }
    const bytes = shape?.kind === 'file' ? Math.min(Number(stats.size), Number(stats.blocks) * 512) : 0;
    if (shape) found.set(path, { kind: shape.kind, target: shape.target, stamp: fileStamp(stats), bytes });
  };
  for (let path = waiting.pop(); path !== undefined; path = waiting.pop()) {
    onEntry?.();
    try {
      look(path);
    } catch (error) {
      if (!isFileGoneError(error)) throw error;
      if (path === '') throw new Error(`${folder} is missing: is its disk mounted?`);
      onGone(path);
    }
  }
  return found;
}

export function scannedBytes(found: Iterable<ScannedEntry>): number {
  let bytes = 0;
  for (const one of found) bytes += one.bytes;
  return bytes;
}

export const readIndexEntry = (
  place: Buffer,
  stats: BigIntStats,
  { kind, target }: FileEntryType,
): IndexEntry => ({
  kind,
  target,
  size: kind === 'file' ? Number(stats.size) : 0,
  mode: Number(stats.mode) & 0o7777,
  uid: Number(stats.uid),
  gid: Number(stats.gid),
  mtime: String(stats.mtimeNs),
  xattrs: xattrNames(place).map((name) => [name, getXattr(place, name)]),
  stamp: '',
  origin: '',
});
