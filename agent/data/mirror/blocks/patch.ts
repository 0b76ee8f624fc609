/** Makes changes in the folder of a copy, and in its index. */
import {
  chmodSync,
  closeSync,
  constants,
  fstatSync,
  fsyncSync,
  ftruncateSync,
  lchownSync,
  linkSync,
  lstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  rmdirSync,
  statfsSync,
  symlinkSync,
  unlinkSync,
} from 'node:fs';
import { writeAll } from './frames.ts';
import * as linux from './linux.ts';
import { pathOnDisk } from './scan.ts';
import { type ChangedBlock, HOLE_CHECKSUM, STRIPE_BYTES, ZERO_BLOCK } from './sums.ts';
import { type IndexChange, type IndexEntry, type MirrorIndex, parentPathOf } from './tree.ts';

/**
 * Like tar, an agent without root keeps modes but not owners. It must also make an entry writable before it
 * changes it.
 */
export const IS_ROOT = process.getuid?.() === 0;
/**
 * Beyond this many entries, syncing the whole file system is faster, although that also writes the data of
 * other programs.
 */
const MAX_SINGLE_SYNCS = 100;
const WRITE_BEHIND_BYTES = 8 * STRIPE_BYTES;

export class MirrorPatcher {
  private readonly folder: string;
  private readonly tree: MirrorIndex;
  /** open from the start, since a flush reports only the write errors that came after the opening */
  private readonly top: number;
  /** folders whose attributes are set at the end, since each new entry changes their time */
  private readonly touched = new Set<string>();
  /** the files that were changed since the last sync; null: too many, or entries that cannot be opened */
  private unsynced: Set<string> | null = new Set();
  private file: { path: string; fd: number; unwritten: number } | undefined;

  constructor(folder: string, tree: MirrorIndex) {
    this.folder = folder;
    this.tree = tree;
    this.top = openSync(folder, 'r');
  }

  /** `data` has the changed blocks of a stripe, one after the other. */
  apply(change: IndexChange, data: Buffer): void {
    const { path } = change;
    if (this.file?.path !== path || change.kind === 'remove') this.closeFile();
    const isNew = !this.tree.get(path);
    const blocks = this.tree.apply(change);
    if (change.kind === 'stripe') return this.write(path, blocks, data);
    if (isNew || change.kind === 'remove') this.touch(parentPathOf(path));
    if (change.kind === 'remove') return removeRecursively(this.place(path));
    const { entry } = change;
    if (isNew) this.create(path, entry);
    if (entry.kind !== 'folder' && entry.kind !== 'file') this.unsynced = null;
    if (entry.kind === 'folder') this.touch(path);
    else if (entry.kind === 'file') {
      const { fd } = this.open(path);
      if (isNew || fstatSync(fd).size !== entry.size) ftruncateSync(fd, entry.size);
    } else if (entry.kind !== 'link') setAttributes(this.place(path), entry);
  }

  /**
   * Returns when all changes are on the disk. `wasSynced`: the folder was flushed before, so only this
   * patcher's changes need it.
   */
  sync(wasSynced: boolean): void {
    this.closeFile();
    for (const path of this.touched) {
      const entry = this.tree.get(path)?.entry;
      if (entry?.kind === 'folder') setAttributes(this.place(path), entry);
    }
    const paths = [...(this.unsynced ?? []), ...this.touched];
    if (IS_ROOT && wasSynced && this.unsynced && paths.length <= MAX_SINGLE_SYNCS)
      for (const path of paths) this.syncOne(path);
    else linux.syncFileSystem(this.top);
    this.touched.clear();
    this.unsynced = new Set();
  }

  close(): void {
    if (this.file) closeSync(this.file.fd);
    closeSync(this.top);
  }

  private place(path: string): Buffer {
    return pathOnDisk(this.folder, path);
  }

  private syncOne(path: string): void {
    if (!this.tree.get(path)) return;
    const fd = openSync(this.place(path), constants.O_RDONLY | constants.O_NOFOLLOW);
    try {
      fsyncSync(fd);
    } finally {
      closeSync(fd);
    }
  }

  private touch(path: string): void {
    if (!IS_ROOT) chmodSync(this.place(path), 0o700);
    this.touched.add(path);
  }

  private create(path: string, { kind, target }: IndexEntry): void {
    const place = this.place(path);
    if (kind === 'folder') mkdirSync(place, 0o700);
    else if (kind === 'file') this.file = { path, fd: openSync(place, 'wx', 0o600), unwritten: 0 };
    else if (kind === 'symlink') symlinkSync(Buffer.from(target, 'latin1'), place);
    else if (kind === 'link') linkSync(this.place(target), place);
    else {
      const [type = '', device = ''] = target.split(':');
      linux.makeSpecialFile(place, (Number(type) & constants.S_IFMT) | 0o600, BigInt(device));
    }
  }

  private open(path: string): NonNullable<MirrorPatcher['file']> {
    if (this.file) return this.file;
    if (!IS_ROOT) chmodSync(this.place(path), 0o600);
    const fd = openSync(this.place(path), constants.O_WRONLY | constants.O_NOFOLLOW);
    this.file = { path, fd, unwritten: 0 };
    return this.file;
  }

  private write(path: string, blocks: readonly ChangedBlock[], data: Buffer): void {
    const file = this.open(path);
    for (const { at, bytes } of runsOf(blocks, data)) writeAll(file.fd, bytes, at);
    for (const { sum, at, length } of blocks)
      if (sum === HOLE_CHECKSUM && !linux.punchHole(file.fd, at, length))
        writeAll(file.fd, ZERO_BLOCK.subarray(0, length), at);
    file.unwritten += data.length;
    if (file.unwritten < WRITE_BEHIND_BYTES) return;
    file.unwritten = 0;
    linux.startWriteback(file.fd);
  }

  /** Sets the attributes last, since a write changes the time and clears setuid and capabilities. */
  private closeFile(): void {
    if (!this.file) return;
    const { path, fd } = this.file;
    this.file = undefined;
    if (this.unsynced && this.unsynced.add(path).size > MAX_SINGLE_SYNCS) this.unsynced = null;
    if (this.unsynced) linux.startWriteback(fd);
    closeSync(fd);
    setAttributes(this.place(path), this.tree.get(path)!.entry);
  }
}

/** Returns the blocks that have data. Throws unless the data has exactly their length. */
export function blocksWithData(blocks: readonly ChangedBlock[], data: Buffer): ChangedBlock[] {
  const filled = blocks.filter(({ sum }) => sum !== HOLE_CHECKSUM);
  if (filled.reduce((sum, { length }) => sum + length, 0) === data.length) return filled;
  throw new Error('the received data does not match the copy on this host');
}

/** Joins neighbouring blocks, so that each run takes one write. */
function* runsOf(blocks: readonly ChangedBlock[], data: Buffer): Generator<{ at: number; bytes: Buffer }> {
  const filled = blocksWithData(blocks, data);
  let [from, to] = [0, 0];
  for (const [index, { at, length }] of filled.entries()) {
    to += length;
    if (filled[index + 1]?.at === at + length) continue;
    yield { at: at + length - (to - from), bytes: data.subarray(from, to) };
    from = to;
  }
}

function setAttributes(place: Buffer, { kind, uid, gid, mode, mtime, xattrs }: IndexEntry): void {
  if (IS_ROOT) lchownSync(place, uid, gid);
  // A new entry inherits the default ACL of its folder.
  for (const name of linux.xattrNames(place))
    if (!xattrs.some(([wanted]) => wanted === name)) ifPossible(place, () => linux.removeXattr(place, name));
  for (const [name, value] of xattrs) ifPossible(place, () => linux.setXattr(place, name, value));
  if (kind !== 'symlink') chmodSync(place, mode);
  linux.setTimes(place, BigInt(mtime));
}

/** Like tar, goes on without an extended attribute that this file system or user cannot have. */
function ifPossible(place: Buffer, change: () => void): void {
  try {
    change();
  } catch (error) {
    const code = linux.errnoCodeOf(error);
    // ext4 also reports ENOSPC for a value that is larger than one of its blocks.
    if (code === 'ENOSPC' && statfsSync(place.subarray(0, place.lastIndexOf('/'))).bavail > 1_000) return;
    if (!['ENOTSUP', 'EPERM', 'EACCES', 'EINVAL', 'E2BIG', 'ERANGE'].includes(code)) throw error;
  }
}

/** Removes an entry if it exists, and never follows a symbolic link. */
export function removeRecursively(place: Buffer): void {
  const stats = lstatSync(place, { throwIfNoEntry: false });
  if (!stats) return;
  if (!stats.isDirectory()) return unlinkSync(place);
  if (!IS_ROOT) chmodSync(place, 0o700);
  for (const name of readdirSync(place, 'buffer'))
    removeRecursively(Buffer.concat([place, Buffer.from('/'), name]));
  rmdirSync(place);
}
