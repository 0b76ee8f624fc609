/** Finds the changes that make a copy equal to a folder, and applies them to the copy's index. */
import {
  type BigIntStats,
  closeSync,
  constants,
  fstatSync,
  lstatSync,
  opendirSync,
  openSync,
  readlinkSync,
  statfsSync,
} from 'node:fs';
import { isEmptyFolder } from '../../../../protocol/base/formats/empty-folder.ts';
import { readZeroPadded } from './frames.ts';
import { flushDirtyPages, nextDataOffset, startReadahead } from './linux.ts';
import { ReflinkCache } from './reflinks.ts';
import {
  entryTypeOf,
  fileStamp,
  isFileGoneError,
  pathOnDisk,
  readIndexEntry,
  type ScannedEntry,
} from './scan.ts';
import {
  blockChecksum,
  blocksInStripe,
  checksumAt,
  HOLE_CHECKSUM,
  MIRROR_BLOCK_BYTES,
  STRIPE_BLOCKS,
  STRIPE_BYTES,
  ZERO_BLOCK,
} from './sums.ts';
import {
  BLANK_ENTRY,
  type IndexChange,
  type IndexEntry,
  isSameEntryType,
  type MirrorIndex,
  parentPathOf,
} from './tree.ts';

export interface SyncSource {
  /** without symbolic links */
  folder: string;
  tree: MirrorIndex;
  /** null: files are never reflinked */
  reflinks: ReflinkCache | null;
  /** false: the stamps prove nothing, so each sync reads all files */
  hasStamps: boolean;
}

/** A piece of work. The data is valid until the next step. */
export interface SyncStep {
  change?: IndexChange;
  data?: Buffer[];
  /** bytes of files that the step has dealt with */
  doneBytes?: number;
  /** the steps of a reflinked file, which may run after the tasks have resumed */
  later?: Iterable<SyncStep>;
}

/**
 * ext4, xfs, btrfs and f2fs move a file's ctime at the first write to a clean page of a memory map. tmpfs
 * does not.
 */
const WITH_STAMPS = [0xef53, 0x5846_5342, 0x9123_683e, 0xf2f5_2010];
/** A younger ctime proves nothing: clocks are coarse, and a write may still be under way (rule M1). */
const SETTLED_MS = 2_000;
/** in blocks of one file */
const MAX_READ_AHEAD = 4_096;
const READ_ALONE = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK | constants.O_NOCTTY;

const buffer = Buffer.allocUnsafe(STRIPE_BYTES);

export const openSyncSource = (folder: string, tree: MirrorIndex): SyncSource => ({
  folder,
  tree,
  reflinks: new ReflinkCache(folder),
  hasStamps: WITH_STAMPS.includes(statfsSync(folder).type),
});

/** Device numbers change between boots, so a folder is identified by its inode and its birth time. */
const identityOf = ({ ino, birthtimeNs }: BigIntStats): string => `${ino}:${birthtimeNs}`;

/**
 * Refuses an empty folder that has taken the place of the one with the data, as when a disk is not mounted
 * (rule M7).
 */
export function refuseEmptiedSource({ folder, tree }: SyncSource): void {
  const { origin } = tree.top.entry;
  if (origin === '' || origin === identityOf(lstatSync(folder, { bigint: true }))) return;
  if (isEmptyFolder(folder, opendirSync))
    throw new Error(
      `${folder} is a new, empty folder, so it was not synced and the standby keeps its files: is the disk mounted?`,
    );
}

export function isEntryChanged({ tree }: SyncSource, path: string, found: ScannedEntry): boolean {
  const known = tree.get(path)?.entry;
  return !known || !isSameEntryType(known, found) || known.stamp !== found.stamp;
}

/**
 * `onGone` is called for entries that have vanished or changed type since the scan. The copy keeps its old
 * version of them.
 */
export function* syncSteps(
  source: SyncSource,
  found: ReadonlyMap<string, ScannedEntry>,
  onGone: (path: string) => void,
): Generator<SyncStep> {
  const { tree, reflinks } = source;
  for (const change of tree.removals((path) => found.get(path))) yield applied(tree, change);
  reflinks?.dropUnless((path) => tree.get(path) !== undefined);
  for (const [path, one] of found) {
    // The top folder's origin may change without its stamp.
    if (path !== '' && !isEntryChanged(source, path, one)) continue;
    if (!tree.get(parentPathOf(path)) || (one.kind === 'link' && !tree.mayLinkTo(one.target))) onGone(path);
    else if (one.kind === 'file') yield* fileSteps(source, path, one, onGone);
    else {
      const entry = unlessGone(() => entryOf(source, path, one));
      if (entry) yield applied(tree, { kind: 'put', path, entry });
      else onGone(path);
    }
  }
}

function applied(tree: MirrorIndex, change: IndexChange): SyncStep {
  tree.apply(change);
  return { change };
}

function unlessGone<T>(look: () => T): T | null {
  try {
    return look();
  } catch (error) {
    if (isFileGoneError(error)) return null;
    throw error;
  }
}

const isSettled = ({ hasStamps }: SyncSource, stats: BigIntStats): boolean =>
  hasStamps && Date.now() - Number(stats.ctimeMs) >= SETTLED_MS;

function entryOf(source: SyncSource, path: string, found: ScannedEntry): IndexEntry | null {
  if (found.kind === 'link') return { ...BLANK_ENTRY, kind: 'link', target: found.target };
  const place = pathOnDisk(source.folder, path);
  const stats = lstatSync(place, { bigint: true });
  if (!isSameEntryType(found, entryTypeOf(place, stats) ?? undefined)) return null;
  const stamp = isSettled(source, stats) ? fileStamp(stats) : '';
  const hasData = path === '' && !isEmptyFolder(source.folder, opendirSync);
  return { ...readIndexEntry(place, stats, found), stamp, origin: hasData ? identityOf(stats) : '' };
}

function* fileSteps(
  source: SyncSource,
  path: string,
  found: ScannedEntry,
  onGone: (path: string) => void,
): Generator<SyncStep> {
  const { tree, reflinks } = source;
  const place = pathOnDisk(source.folder, path);
  const fd = unlessGone(() => openSync(place, READ_ALONE));
  if (fd === null) return onGone(path);
  try {
    const stats = fstatSync(fd, { bigint: true });
    // A task may have replaced a folder by a symbolic link that leads out of the volume (rule M8).
    const isInside = stats.isFile() && readlinkSync(`/proc/self/fd/${fd}`, 'buffer').equals(place);
    const stamp = isSettled(source, stats) ? fileStamp(stats) : '';
    const entry = isInside ? unlessGone(() => readIndexEntry(place, stats, found)) : null;
    if (!entry) return onGone(path);
    if (stamp !== '') flushDirtyPages(fd);
    const file = { path, size: entry.size, isSparse: stats.blocks * 512n < stats.size, bytes: found.bytes };
    const reflink = reflinks?.take(fd, entry.size) ?? null;
    yield applied(tree, { kind: 'put', path, entry: { ...entry, stamp } });
    if (reflinks && reflink !== null) return yield { later: reflinkSteps(tree, reflinks, file, reflink) };
    reflinks?.drop(path);
    yield* stripeSteps(tree, file, fd, null);
  } finally {
    closeSync(fd);
  }
}

interface File {
  path: string;
  size: number;
  /** blocks of zeros become holes */
  isSparse: boolean;
  /** the file's share of the sync, for its progress */
  bytes: number;
}

function* reflinkSteps(
  tree: MirrorIndex,
  reflinks: ReflinkCache,
  file: File,
  reflink: number,
): Generator<SyncStep> {
  const written = reflinks.writtenSince(file.path, reflink, file.size);
  // A reflink shares no page cache with its file, and a disk serves many scattered reads at once far faster
  // than one by one.
  for (const block of [...(written ?? [])].slice(0, MAX_READ_AHEAD))
    startReadahead(reflink, block * MIRROR_BLOCK_BYTES, MIRROR_BLOCK_BYTES);
  yield* stripeSteps(tree, file, reflink, written);
  reflinks.keep(file.path, reflink, file.size);
}

/** `written`: the only blocks that may have changed; null: any may. */
function* stripeSteps(
  tree: MirrorIndex,
  file: File,
  fd: number,
  written: Set<number> | null,
): Generator<SyncStep> {
  const { path, size } = file;
  const known = tree.get(path)!.sums!;
  const key = Buffer.from(tree.key, 'hex');
  const stripes = written
    ? new Set([...written].map((block) => Math.floor(block / STRIPE_BLOCKS)))
    : new Set([...stripesWithData(fd, file), ...known.keys()]);
  let left = file.bytes;
  for (const stripe of stripes) {
    const start = stripe * STRIPE_BYTES;
    const bytes = buffer.subarray(0, Math.max(0, Math.min(STRIPE_BYTES, size - start)));
    if (!written) readZeroPadded(fd, bytes, start);
    const data: Buffer[] = [];
    let isSame = true;
    const sums = Array.from({ length: blocksInStripe(size, stripe) }, (_, at) => {
      const former = checksumAt(known.get(stripe), at);
      if (written && !written.has(stripe * STRIPE_BLOCKS + at)) return former;
      const block = bytes.subarray(at * MIRROR_BLOCK_BYTES, (at + 1) * MIRROR_BLOCK_BYTES);
      if (written) readZeroPadded(fd, block, start + at * MIRROR_BLOCK_BYTES);
      const sum =
        file.isSparse && block.equals(ZERO_BLOCK.subarray(0, block.length))
          ? HOLE_CHECKSUM
          : blockChecksum(key, block);
      if (sum !== former && sum !== HOLE_CHECKSUM) data.push(block);
      isSame &&= sum === former;
      return sum;
    }).join('');
    const doneBytes = Math.min(left, bytes.length);
    left -= doneBytes;
    yield isSame
      ? { doneBytes }
      : { ...applied(tree, { kind: 'stripe', path, stripe, sums }), data, doneBytes };
  }
  if (left > 0) yield { doneBytes: left };
}

function* stripesWithData(fd: number, { size, isSparse }: File): Generator<number> {
  for (let stripe = 0; ; stripe += 1) {
    if (isSparse) stripe = Math.floor(nextDataOffset(fd, stripe * STRIPE_BYTES) / STRIPE_BYTES);
    if (stripe * STRIPE_BYTES >= size) return;
    yield stripe;
  }
}
