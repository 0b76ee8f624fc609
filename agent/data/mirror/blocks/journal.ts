/**
 * The journal of a standby: new blocks wait here until their copy is complete (rule M2). A record is a
 * block's checksum, its length, and its data.
 */
import { closeSync, constants, fstatSync, fsyncSync, openSync, rmSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { mirrorDataPath, mirrorJournalFile } from '../paths.ts';
import { readZeroPadded, writeAll } from './frames.ts';
import { readMirrorIndex } from './index-file.ts';
import { lockMirror } from './lock.ts';
import { blocksWithData, IS_ROOT, MirrorPatcher, removeRecursively } from './patch.ts';
import { pathOnDisk } from './scan.ts';
import { CHECKSUM_CHARS, type ChangedBlock, changedBlocks, HOLE_CHECKSUM } from './sums.ts';
import type { FileEntryType, IndexChange, MirrorIndex } from './tree.ts';

const HEAD = CHECKSUM_CHARS + 4;
const NO_DATA = Buffer.alloc(0);
const MAX_PATH_BYTES = 4_096;

const isDevice = ({ kind, target }: FileEntryType): boolean =>
  kind === 'node' && !target.startsWith(`${constants.S_IFIFO}:`);

export class MirrorJournal {
  /** the room that the copy will need when this journal is applied, at most */
  growth = 0;
  private readonly home: string;
  private readonly tree: MirrorIndex;
  private readonly fd: number;

  constructor(home: string, number: number, tree: MirrorIndex) {
    this.home = home;
    this.tree = tree;
    rmSync(mirrorJournalFile(home, number), { force: true });
    this.fd = openSync(mirrorJournalFile(home, number), 'wx', 0o600);
  }

  apply(change: IndexChange, data: Buffer): void {
    // A change that cannot be made must fail now, while the former copy is still whole.
    if (pathOnDisk(mirrorDataPath(this.home), change.path).length >= MAX_PATH_BYTES)
      throw new Error(`a path in ${change.path.slice(1, 60)}… is too long to copy: shorten it`);
    if (!IS_ROOT && change.kind === 'put' && isDevice(change.entry))
      throw new Error(
        `${change.path.slice(1)} is a device, which only root can create: run the agent as root`,
      );
    let at = 0;
    for (const { sum, length, wasHole } of blocksWithData(this.tree.apply(change), data)) {
      const head = Buffer.alloc(HEAD);
      head.write(sum, 'latin1');
      head.writeUInt32LE(length, CHECKSUM_CHARS);
      writeAll(this.fd, head);
      writeAll(this.fd, data.subarray(at, at + length));
      at += length;
      if (wasHole) this.growth += length;
    }
  }

  sync(): void {
    fsyncSync(this.fd);
  }

  close(): void {
    closeSync(this.fd);
  }
}

/**
 * Updates the folder from copy `number - 1` to copy `number`. Can be repeated after an interruption at any
 * point.
 */
export async function applyJournal(home: string, number: number): Promise<void> {
  const unlock = await lockMirror(home, 'patch');
  try {
    for (const _ of applyJournalInSteps(home, number));
  } finally {
    unlock();
  }
}

/**
 * Yields after each change. The changes come from comparing the two indexes, not from the order of arrival: a
 * repeated write could otherwise go through a link that a later change has made.
 */
export function* applyJournalInSteps(home: string, number: number): Generator<void> {
  const [tree, wanted] = [readMirrorIndex(home, number - 1), readMirrorIndex(home, number)];
  const fd = openSync(mirrorJournalFile(home, number), 'r');
  const patcher = new MirrorPatcher(mirrorDataPath(home), tree);
  try {
    const dataOf = blockReader(fd, mirrorJournalFile(home, number));
    for (const change of tree.removals((path) => wanted.get(path)?.entry))
      yield patcher.apply(change, NO_DATA);
    for (const [path, { entry, sums }] of wanted.walk()) {
      const former = tree.get(path)?.entry;
      // An earlier try may have made the entry.
      if (!former) removeRecursively(pathOnDisk(mirrorDataPath(home), path));
      if (!isDeepStrictEqual(former, entry)) yield patcher.apply({ kind: 'put', path, entry }, NO_DATA);
      const known = tree.get(path)?.sums;
      if (!sums || !known) continue;
      for (const stripe of new Set([...sums.keys(), ...known.keys()])) {
        if (known.get(stripe) === sums.get(stripe)) continue;
        const data = dataOf(changedBlocks(entry.size, stripe, known.get(stripe), sums.get(stripe)));
        yield patcher.apply({ kind: 'stripe', path, stripe, sums: sums.get(stripe) ?? '' }, data);
      }
    }
    patcher.sync(true);
  } finally {
    patcher.close();
    closeSync(fd);
  }
}

/** Returns a function that reads the data of blocks by their sums. */
function blockReader(fd: number, file: string): (blocks: readonly ChangedBlock[]) => Buffer {
  const places = new Map<string, number>();
  const head = Buffer.alloc(HEAD);
  const { size } = fstatSync(fd);
  for (let at = 0; at < size && readZeroPadded(fd, head, at); at += HEAD + head.readUInt32LE(CHECKSUM_CHARS))
    places.set(head.toString('latin1', 0, CHECKSUM_CHARS), at + HEAD);
  return (blocks) => {
    const parts = blocks.flatMap(({ sum, length }) => {
      if (sum === HOLE_CHECKSUM) return [];
      const [at, part] = [places.get(sum), Buffer.allocUnsafe(length)];
      if (at === undefined || !readZeroPadded(fd, part, at)) throw new Error(`${file} is damaged`);
      return part;
    });
    return Buffer.concat(parts);
  };
}
