/**
 * The receiving end of a mirror. Its agent keeps the catalog, which alone says whether a copy is complete.
 */
import { statfsSync, statSync } from 'node:fs';
import type { Duplex } from 'node:stream';
import { firstLineOf } from '../../../base/system/error-text.ts';
import { mirrorDataPath } from '../paths.ts';
import {
  FrameBatch,
  framesFromLink,
  type MirrorFrame,
  type MirrorMessage,
  OUT_OF_ORDER_MESSAGE,
  writeToLink,
} from './frames.ts';
import { encodeMirrorIndex, readMirrorIndex, rebuildMirrorIndex, writeMirrorIndex } from './index-file.ts';
import { MirrorJournal } from './journal.ts';
import { errnoCodeOf } from './linux.ts';
import { lockMirror } from './lock.ts';
import { MirrorPatcher } from './patch.ts';
import { scanFolder, scannedBytes } from './scan.ts';
import type { MirrorIndex } from './tree.ts';

export interface MirrorTarget {
  /** the volume's name, for messages */
  volume: string;
  home: string;
  /** number of the newest complete copy; null: there is none */
  number: number | null;
  /** the copy's files are reflinks, so each block that differs will take new room */
  needsAllRoom?: boolean;
}

export interface MirrorReceiverOptions {
  targets: MirrorTarget[];
  /**
   * If true, a complete copy stays intact until the next one is complete (rule M2). Otherwise it is patched
   * in place.
   */
  hasJournal: boolean;
  /** The disk must have room for the copy so many times. Default: 1. */
  roomFactor?: number;
  /** this host's name, for messages */
  host: string;
}

export interface CatalogWriter {
  /** Comes before the first change of a sync. Throws to refuse the sync. */
  begin(): Promise<void>;
  /**
   * Marks the next copies of all targets as complete, in one step (rule M3). Their numbers are one higher, or
   * 1.
   */
  commit(takenAtMs: number): Promise<void>;
}

interface Copy extends MirrorTarget {
  tree: MirrorIndex;
  /** false: the files may come from a sync that was cut off, or from the seed */
  isSynced: boolean;
  /** takes the changes until the next copy is complete */
  writer?: MirrorPatcher | MirrorJournal;
}

/** Serves a sender until the link ends. The sender hears of each failure. */
export async function receiveSyncs(
  link: Duplex,
  options: MirrorReceiverOptions,
  catalog: CatalogWriter,
): Promise<void> {
  const frames = framesFromLink(link);
  const next = async (): Promise<MirrorFrame> => (await frames.next()).value;
  const tell = (message: MirrorMessage): Promise<void> => {
    const batch = new FrameBatch();
    batch.add(message);
    return writeToLink(link, batch.take());
  };
  const copies: Copy[] = [];
  const unlocks: (() => void)[] = [];
  try {
    const { message } = await next();
    if (message.kind !== 'sizes' || message.bytes.length !== options.targets.length)
      throw new Error(OUT_OF_ORDER_MESSAGE);
    for (const { home } of options.targets) unlocks.push(await lockMirror(home, 'receive'));
    const { targets, roomFactor = 1 } = options;
    checkRoom(targets.map((target, at) => [target, roomFactor * lacking(target, message.bytes[at]!)]));
    for (const target of options.targets)
      copies.push({ ...target, tree: await indexOf(target, options), isSynced: target.number !== null });
    for (const { tree } of copies)
      for (const bytes of encodeMirrorIndex(tree, options.hasJournal)) await writeToLink(link, bytes);
    for (;;) {
      await takeSync(next, copies, options, catalog);
      await tell({ kind: 'done' });
    }
  } catch (error) {
    for (const { writer } of copies) writer?.close();
    const why =
      errnoCodeOf(error) === 'ENOSPC'
        ? 'no space is left on its disk: free up disk space there'
        : firstLineOf(error);
    if (link.writable) await tell({ kind: 'failed', why: `${options.host}: ${why}`.slice(0, 10_000) });
  } finally {
    for (const unlock of unlocks) unlock();
  }
  // The sender may be waiting for room to write, and would then never read the reason.
  await frames.return(undefined as never);
  link.resume();
}

async function indexOf(
  { home, number }: MirrorTarget,
  { hasJournal }: MirrorReceiverOptions,
): Promise<MirrorIndex> {
  try {
    if (number !== null) return readMirrorIndex(home, number);
  } catch (error) {
    // The folder of a standby may be behind its newest index.
    if (hasJournal) throw new Error(`${firstLineOf(error)}: delete ${home} to start the standby over`);
  }
  return rebuildMirrorIndex(home);
}

async function takeSync(
  next: () => Promise<MirrorFrame>,
  copies: Copy[],
  { hasJournal }: MirrorReceiverOptions,
  catalog: CatalogWriter,
): Promise<void> {
  let { message, data } = await next();
  await catalog.begin();
  for (const copy of copies) {
    const { home, number, tree } = copy;
    if (!hasJournal) copy.number = null;
    copy.writer ??=
      hasJournal && number !== null
        ? new MirrorJournal(home, number + 1, tree)
        : new MirrorPatcher(mirrorDataPath(home), tree);
  }
  for (let writer: Copy['writer']; message.kind !== 'end'; { message, data } = await next()) {
    if (message.kind === 'volume') writer = copies[message.at]?.writer;
    else if (writer && (message.kind === 'put' || message.kind === 'stripe' || message.kind === 'remove'))
      writer.apply(message, data);
    else throw new Error(OUT_OF_ORDER_MESSAGE);
  }
  const { takenAtMs } = message;
  // A journal is of no use before it is complete, and its flush would only delay the freeze.
  for (const copy of copies) {
    if (copy.writer instanceof MirrorPatcher) copy.writer.sync(copy.isSynced);
    else if (takenAtMs !== null) copy.writer?.sync();
    copy.isSynced = true;
  }
  if (takenAtMs === null) return;
  for (const { home, number, tree } of copies) await writeMirrorIndex(home, (number ?? 0) + 1, tree);
  checkRoom(copies.map((copy) => [copy, copy.writer instanceof MirrorJournal ? copy.writer.growth : 0]));
  await catalog.commit(takenAtMs);
  for (const copy of copies) {
    copy.writer?.close();
    delete copy.writer;
    copy.number = (copy.number ?? 0) + 1;
  }
}

/** Returns the bytes by which a copy must grow. */
const lacking = ({ home, needsAllRoom }: MirrorTarget, bytes: number): number =>
  needsAllRoom
    ? bytes
    : Math.max(0, bytes - scannedBytes(scanFolder(mirrorDataPath(home), () => undefined).values()));

/** File systems need room of their own, and other programs write too. */
const MARGIN = 1.05;

/** Throws unless each disk has room for all that is to come to it. */
function checkRoom(needs: [MirrorTarget, number][]): void {
  for (const group of Map.groupBy(needs, ([{ home }]) => statSync(home).dev).values()) {
    const needed = Math.ceil(group.reduce((sum, [, bytes]) => sum + bytes, 0) * MARGIN);
    const { bavail, bsize } = statfsSync(group[0]![0].home);
    if (needed <= bavail * bsize) continue;
    const names = group.map(([{ volume }]) => volume).join(', ');
    throw new Error(
      `not enough disk space for ${names}: ${megabytes(needed)} more are needed, but only ${megabytes(bavail * bsize)} are free: free up space there`,
    );
  }
}

const megabytes = (bytes: number): string => `${Math.ceil(bytes / 1e6)} MB`;
