/** The system calls that Node lacks, by way of koffi. Paths are bytes, since a name need not be UTF-8. */
import { constants, openSync } from 'node:fs';
import { createRequire } from 'node:module';
import { getSystemErrorMessage, getSystemErrorName } from 'node:util';

const koffi: typeof import('koffi').default = createRequire(import.meta.url)('koffi');
const libc = koffi.load(null);
const c = {
  llistxattr: libc.func('long llistxattr(uint8_t *, uint8_t *, size_t)'),
  lgetxattr: libc.func('long lgetxattr(uint8_t *, uint8_t *, uint8_t *, size_t)'),
  lsetxattr: libc.func('int lsetxattr(uint8_t *, uint8_t *, uint8_t *, size_t, int)'),
  lremovexattr: libc.func('int lremovexattr(uint8_t *, uint8_t *)'),
  utimensat: libc.func('int utimensat(int, uint8_t *, int64_t *, int)'),
  // glibc exports mknod only since version 2.33.
  mknodat: libc.func('long syscall(long, long, uint8_t *, long, uint64_t)'),
  statx: libc.func('long syscall(long, long, uint8_t *, long, long, uint8_t *)'),
  clone: libc.func('int ioctl(int, unsigned long, long)'),
  fiemap: libc.func('int ioctl(int, unsigned long, uint8_t *)'),
  lseek: libc.func('int64_t lseek(int, int64_t, int)'),
  fallocate: libc.func('int fallocate(int, int, int64_t, int64_t)'),
  fadvise: libc.func('int posix_fadvise(int, int64_t, int64_t, int)'),
  syncRange: libc.func('int sync_file_range(int, int64_t, int64_t, unsigned int)'),
  syncfs: libc.func('int syncfs(int)'),
  flock: libc.func('int flock(int, int)'),
};

const AT_FDCWD = -100;
const AT_SYMLINK_NOFOLLOW = 0x100;
const SYS_MKNODAT = process.arch === 'arm64' ? 33 : 259;
const SYS_STATX = process.arch === 'arm64' ? 291 : 332;
const O_TMPFILE = 0o20_000_000 | constants.O_DIRECTORY;
const FICLONE = 0x4004_9409;
const FS_IOC_FIEMAP = 0xc020_660b;
const SEEK_DATA = 3;
const PUNCH_HOLE_KEEP_SIZE = 3;
const WILL_NEED = 3;
const START_WRITING = 2;
const WRITE_AND_WAIT = 7;
const LOCK_EXCLUSIVE_NOW = 6;

const NUL = Buffer.alloc(1);
const ended = (path: Buffer): Buffer => Buffer.concat([path, NUL]);
const named = (name: string): Buffer => Buffer.from(`${name}\0`, 'latin1');
const lastCode = (): string => getSystemErrorName(-koffi.errno());

/** Throws an error like those of node:fs if a call has failed. */
function checked(result: number, call: string, path?: Buffer): number {
  if (result >= 0) return result;
  const errno = -koffi.errno();
  const code = getSystemErrorName(errno);
  const message = `${code}: ${getSystemErrorMessage(errno)}, ${call}${path ? ` '${path}'` : ''}`;
  throw Object.assign(new Error(message), { code });
}

export const errnoCodeOf = (error: unknown): string => (error as NodeJS.ErrnoException).code ?? '';

/** Linux allows 64 KiB for a value, and for the list of names. */
const scratch = Buffer.alloc(65_536);

export function xattrNames(path: Buffer): string[] {
  const length = c.llistxattr(ended(path), scratch, scratch.length);
  if (length < 0 && lastCode() === 'ENOTSUP') return [];
  const names = scratch.toString('latin1', 0, checked(length, 'listxattr', path));
  return names.split('\0').slice(0, -1).sort();
}

/** Returns the value in base64. */
export function getXattr(path: Buffer, name: string): string {
  const length = c.lgetxattr(ended(path), named(name), scratch, scratch.length);
  return scratch.toString('base64', 0, checked(length, 'getxattr', path));
}

export function setXattr(path: Buffer, name: string, base64: string): void {
  const length = scratch.write(base64, 'base64');
  checked(c.lsetxattr(ended(path), named(name), scratch, length, 0), 'setxattr', path);
}

export const removeXattr = (path: Buffer, name: string): void =>
  void checked(c.lremovexattr(ended(path), named(name)), 'removexattr', path);

/** Sets both times to the nanosecond, which node:fs cannot. Does not follow a symbolic link. */
export function setTimes(path: Buffer, ns: bigint): void {
  const second = 1_000_000_000n;
  const rest = ((ns % second) + second) % second;
  const time = [(ns - rest) / second, rest];
  const times = new BigInt64Array([...time, ...time]);
  checked(c.utimensat(AT_FDCWD, ended(path), times, AT_SYMLINK_NOFOLLOW), 'utimensat', path);
}

export const makeSpecialFile = (path: Buffer, mode: number, device: bigint): void =>
  void checked(c.mknodat(SYS_MKNODAT, AT_FDCWD, ended(path), mode, device), 'mknod', path);

/** the fields TYPE, NLINK, CTIME, INO and SIZE */
const STAMP_FIELDS = 0x385;
const stats = Buffer.alloc(256);
const fields = new Uint32Array(stats.buffer, stats.byteOffset, 64);
const wide = (at: number): number => fields[at]! + fields[at + 1]! * 2 ** 32;

/**
 * Returns the stamp of a regular file without hard links, or null. This takes half the time of `lstatSync`,
 * which builds 18 values.
 */
export function fastFileStamp(folder: number, name: string): string | null {
  scratch[scratch.write(name, 'latin1')] = 0;
  if (c.statx(SYS_STATX, folder, scratch, AT_SYMLINK_NOFOLLOW, STAMP_FIELDS, stats) !== 0) return null;
  const isPlain = (fields[7]! & constants.S_IFMT) === constants.S_IFREG && fields[4] === 1;
  if (!isPlain || (fields[0]! & STAMP_FIELDS) !== STAMP_FIELDS || !Number.isSafeInteger(wide(8))) return null;
  return `${wide(8)}:${wide(10)}:${wide(24)}${String(fields[26]).padStart(9, '0')}`;
}

/**
 * Opens a file without a name on the folder's file system. The kernel deletes the file when this process
 * ends.
 */
export const openTempFile = (folder: string): number => openSync(folder, O_TMPFILE | constants.O_RDWR, 0o600);

/** Makes `to` share the blocks of `from`. Throws if the file system has no reflinks. */
export const makeReflink = (from: number, to: number): void =>
  void checked(c.clone(to, FICLONE, from), 'reflink');

/** Returns the first offset from `from` on that is in no hole; Infinity if there is none. */
export function nextDataOffset(fd: number, from: number): number {
  const found = Number(c.lseek(fd, from, SEEK_DATA));
  if (found >= 0) return found;
  return lastCode() === 'ENXIO' ? Number.POSITIVE_INFINITY : from;
}

/** False if the file system cannot do it. */
export const punchHole = (fd: number, at: number, length: number): boolean =>
  c.fallocate(fd, PUNCH_HOLE_KEEP_SIZE, at, length) === 0;

/**
 * Writes a file's dirty pages. The next write through a memory map then faults, which moves the file's ctime.
 */
export const flushDirtyPages = (fd: number): void =>
  void checked(c.syncRange(fd, 0, 0, WRITE_AND_WAIT), 'sync');

/** Lets the disk begin, so that the flush at the end of a sync has little left to do. */
export const startWriteback = (fd: number): void => void c.syncRange(fd, 0, 0, START_WRITING);

/** Lets the disk read a range in the background. */
export const startReadahead = (fd: number, at: number, length: number): void =>
  void c.fadvise(fd, at, length, WILL_NEED);

export const syncFileSystem = (fd: number): void => void checked(c.syncfs(fd), 'syncfs');

/** False if another process has the lock. Closing the file gives the lock up. */
export function tryFlock(fd: number): boolean {
  const result = c.flock(fd, LOCK_EXCLUSIVE_NOW);
  return (result === 0 || lastCode() !== 'EAGAIN') && checked(result, 'flock') === 0;
}

export interface Extent {
  from: number;
  to: number;
  /**
   * place on the disk minus place in the file; null if the place does not identify the data, as with
   * compression
   */
  shift: bigint | null;
}

const HEADER_BYTES = 32;
const EXTENT_BYTES = 56;
const MAX_EXTENTS = 1_000;
const FIEMAP_SYNC = 1;
/** the flags LAST, MERGED and SHARED */
const PLAIN = 0x1 | 0x1000 | 0x2000;

/** Lists where a file's data lies on the disk, in the file's order. */
export function extentsOf(fd: number): Extent[] {
  const extents: Extent[] = [];
  for (let start = 0; ; start = extents.at(-1)!.to) {
    scratch.fill(0, 0, HEADER_BYTES);
    scratch.writeBigUInt64LE(BigInt(start), 0);
    scratch.writeBigUInt64LE(2n ** 62n, 8);
    scratch.writeUInt32LE(FIEMAP_SYNC, 16);
    scratch.writeUInt32LE(MAX_EXTENTS, 24);
    checked(c.fiemap(fd, FS_IOC_FIEMAP, scratch), 'fiemap');
    const count = scratch.readUInt32LE(20);
    for (let at = HEADER_BYTES; at < HEADER_BYTES + count * EXTENT_BYTES; at += EXTENT_BYTES) {
      const from = scratch.readBigUInt64LE(at);
      const isPlain = (scratch.readUInt32LE(at + 40) & ~PLAIN) === 0;
      const shift = isPlain ? scratch.readBigUInt64LE(at + 8) - from : null;
      extents.push({ from: Number(from), to: Number(from + scratch.readBigUInt64LE(at + 16)), shift });
    }
    if (count < MAX_EXTENTS) return extents;
  }
}
