/**
 * Reflinks of large files, on file systems that have them. A reflink keeps a file's data of one moment
 * without reading it, and two reflinks show by their extents which blocks were written in between.
 */
import { closeSync, fstatSync } from 'node:fs';
import { type Extent, errnoCodeOf, extentsOf, makeReflink, openTempFile } from './linux.ts';
import { MIRROR_BLOCK_BYTES } from './sums.ts';

/** A smaller file is read faster than it is reflinked. */
const MIN_BYTES = 524_288;
/** Each kept reflink is an open file. */
const MAX_KEPT = 1_000;

export class ReflinkCache {
  private readonly folder: string;
  /** by path: the reflink whose data the index describes */
  private readonly kept = new Map<string, { fd: number; size: number }>();
  private isPossible = true;

  constructor(folder: string) {
    this.folder = folder;
  }

  /** Returns the descriptor of a new reflink of the file, or null if the file itself must be read. */
  take(file: number, size: number): number | null {
    if (!this.isPossible || size < MIN_BYTES) return null;
    let reflink: number | undefined;
    try {
      reflink = openTempFile(this.folder);
      makeReflink(file, reflink);
      return reflink;
    } catch (error) {
      if (reflink !== undefined) closeSync(reflink);
      if (['ENOTSUP', 'ENOTTY', 'EROFS', 'EACCES'].includes(errnoCodeOf(error))) this.isPossible = false;
      return null;
    }
  }

  /** Returns the numbers of the blocks that may differ from the kept reflink's; null if any may. */
  writtenSince(path: string, reflink: number, size: number): Set<number> | null {
    const former = this.kept.get(path);
    if (!former || fstatSync(reflink).size !== size) return null;
    const written = differing(extentsOf(former.fd), extentsOf(reflink));
    // A last block has another length now, even if nothing was written to it.
    if (size !== former.size)
      for (const end of [size, former.size]) written.add(Math.floor(end / MIRROR_BLOCK_BYTES));
    return written;
  }

  /** Keeps the reflinks of the largest files, and closes the others. `size` is the size in the index. */
  keep(path: string, fd: number, size: number): void {
    this.drop(path);
    // The file grew or shrank before it was reflinked, so the index does not describe this reflink.
    if (fstatSync(fd).size !== size) return closeSync(fd);
    this.kept.set(path, { fd, size });
    if (this.kept.size > MAX_KEPT)
      this.drop([...this.kept].reduce((a, b) => (b[1].size < a[1].size ? b : a))[0]);
  }

  drop(path: string): void {
    const former = this.kept.get(path);
    if (former) closeSync(former.fd);
    this.kept.delete(path);
  }

  dropUnless(isWanted: (path: string) => boolean): void {
    for (const path of this.kept.keys()) if (!isWanted(path)) this.drop(path);
  }
}

/** Finds the blocks in which two files do not share their place on the disk. */
function differing(one: readonly Extent[], other: readonly Extent[]): Set<number> {
  const blocks = new Set<number>();
  let [i, j, at] = [0, 0, 0];
  while (i < one.length || j < other.length) {
    const [a, b] = [one[i], other[j]];
    const [isInA, isInB] = [a !== undefined && a.from <= at, b !== undefined && b.from <= at];
    const end = Math.min((isInA ? a?.to : a?.from) ?? Infinity, (isInB ? b?.to : b?.from) ?? Infinity);
    const isSame = isInA === isInB && (!isInA || (a?.shift !== null && a?.shift === b?.shift));
    if (!isSame)
      for (let block = Math.floor(at / MIRROR_BLOCK_BYTES); block * MIRROR_BLOCK_BYTES < end; block += 1)
        blocks.add(block);
    at = end;
    if (a && a.to <= at) i += 1;
    if (b && b.to <= at) j += 1;
  }
  return blocks;
}
