/** The sending end of a mirror. After a method has thrown, the sender is of no more use. */
import { closeSync } from 'node:fs';
import type { Duplex } from 'node:stream';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import {
  FrameBatch,
  framesFromLink,
  type MirrorMessage,
  OUT_OF_ORDER_MESSAGE,
  readChunks,
  writeAll,
  writeToLink,
} from './frames.ts';
import { openTempFile } from './linux.ts';
import { type ScannedEntry, scanFolder, scannedBytes } from './scan.ts';
import {
  isEntryChanged,
  openSyncSource,
  refuseEmptiedSource,
  type SyncSource,
  type SyncStep,
  syncSteps,
} from './source.ts';
import { MirrorIndex } from './tree.ts';

export interface SyncProgress {
  /** sent since the mirror was opened */
  bytes: number;
  /** progress through the files that this sync has to read */
  doneBytes: number;
  totalBytes: number;
}

export interface MirrorSenderOptions {
  folders: string[];
  bytesPerSecond?: number | undefined;
}

const PROGRESS_MS = 200;

const ignore = (): void => undefined;

function refuseGone(path: string): never {
  const name = Buffer.from(path.slice(1), 'latin1').toString();
  throw new Error(
    `${name} changed while the tasks were paused or stopped: stop the other program that writes there`,
  );
}

class TooLate extends Error {}

export class MirrorSender {
  private readonly link: Duplex;
  private readonly options: MirrorSenderOptions;
  private readonly onProgress: (progress: SyncProgress) => void;
  private readonly frames: ReturnType<typeof framesFromLink>;
  private readonly batch = new FrameBatch();
  private readonly progress: SyncProgress = { bytes: 0, doneBytes: 0, totalBytes: 0 };
  /** `isKept`: the copy is a standby, which may be the only data left */
  private readonly sources: (SyncSource & { isKept: boolean })[] = [];
  /** the receiver's next message, which comes early if the receiver fails */
  private answer: Promise<MirrorMessage> | undefined;
  private failure: unknown;
  private spool: number | undefined;
  private reflinked: { at: number; steps: Iterable<SyncStep> }[] = [];
  private toldAt = 0;
  /** when the bandwidth limit allows the next write */
  private freeAt = 0;

  constructor(link: Duplex, options: MirrorSenderOptions, onProgress: (progress: SyncProgress) => void) {
    this.link = link;
    this.options = options;
    this.onProgress = onProgress;
    this.frames = framesFromLink(link);
  }

  /**
   * Gets the indexes of the copies, and returns the size of the volumes. Throws if the receiver has no room.
   */
  async open(): Promise<number> {
    const bytes = this.options.folders.map((folder) => scannedBytes(scanFolder(folder, ignore).values()));
    this.batch.add({ kind: 'sizes', bytes });
    await this.write(this.batch.take());
    for (const folder of this.options.folders) {
      const first = await this.read();
      if (first.kind !== 'index') throw new Error(OUT_OF_ORDER_MESSAGE);
      const tree = new MirrorIndex(first.key);
      for (let next = await this.read(); next.kind !== 'done'; next = await this.read()) {
        if (next.kind !== 'put' && next.kind !== 'stripe') throw new Error(OUT_OF_ORDER_MESSAGE);
        tree.apply(next);
      }
      this.sources.push({ ...openSyncSource(folder, tree), isKept: first.isKept });
    }
    this.listen();
    return bytes.reduce((sum, one) => sum + one, 0);
  }

  /**
   * Sends what has changed. `isStill`: nothing writes to the folders. Returns how long the scan took, in ms.
   */
  async send(isStill: boolean): Promise<number> {
    const onGone = isStill ? refuseGone : ignore;
    const began = performance.now();
    const all = this.scanAll(onGone);
    const lookMs = performance.now() - began;
    for (const [at, found] of all.entries())
      await this.sendSteps(at, syncSteps(this.sources[at]!, found, onGone));
    return lookMs;
  }

  /**
   * Spools the changes locally while the tasks are frozen, without using the network (rule M5). Returns false
   * if that takes too long.
   */
  capture(limitMs: number): boolean {
    const deadline = performance.now() + limitMs;
    const checkTime = (): void => {
      if (performance.now() > deadline) throw new TooLate();
    };
    const spool = openSpool(this.sources[0]!.folder);
    this.spool = spool;
    const batch = new FrameBatch();
    try {
      for (const [at, found] of this.scanAll(refuseGone, checkTime).entries()) {
        batch.add({ kind: 'volume', at });
        for (const { change, data, doneBytes = 0, later } of syncSteps(
          this.sources[at]!,
          found,
          refuseGone,
        )) {
          if (later) this.reflinked.push({ at, steps: later });
          if (change && batch.add(change, data)) writeAll(spool, batch.take());
          this.progress.doneBytes += doneBytes;
          checkTime();
        }
      }
      writeAll(spool, batch.take());
      return true;
    } catch (error) {
      this.closeSpool();
      if (error instanceof TooLate) return false;
      throw error;
    }
  }

  /**
   * Sends what was captured, and waits until the receiver has it on its disk. Returns all bytes sent so far.
   */
  async end(takenAtMs: number | null): Promise<number> {
    await this.write(this.batch.take());
    if (this.spool !== undefined) for (const piece of readChunks(this.spool)) await this.write(piece);
    this.closeSpool();
    for (const { at, steps } of this.reflinked.splice(0)) await this.sendSteps(at, steps);
    this.batch.add({ kind: 'end', takenAtMs });
    await this.write(this.batch.take());
    if ((await this.answer)?.kind !== 'done') throw new Error(OUT_OF_ORDER_MESSAGE);
    this.listen();
    this.onProgress({ ...this.progress });
    return this.progress.bytes;
  }

  private closeSpool(): void {
    if (this.spool !== undefined) closeSync(this.spool);
    this.spool = undefined;
  }

  private scanAll(onGone: (path: string) => void, onEntry?: () => void): Map<string, ScannedEntry>[] {
    Object.assign(this.progress, { doneBytes: 0, totalBytes: 0 });
    return this.sources.map((source) => {
      const found = scanFolder(source.folder, onGone, onEntry, source.tree);
      if (source.isKept) refuseEmptiedSource(source);
      for (const [path, one] of found)
        if (isEntryChanged(source, path, one)) this.progress.totalBytes += one.bytes;
      return found;
    });
  }

  private async sendSteps(at: number, steps: Iterable<SyncStep>): Promise<void> {
    this.batch.add({ kind: 'volume', at });
    for (const { change, data, doneBytes = 0, later } of steps) {
      if (later) await this.sendSteps(at, later);
      if (change && this.batch.add(change, data)) await this.write(this.batch.take());
      this.progress.doneBytes += doneBytes;
      if (performance.now() - this.toldAt >= PROGRESS_MS) await this.tell();
    }
  }

  /**
   * Reports progress. Also yields, so that this process notices a failed receiver or the loss of its agent.
   */
  private async tell(): Promise<void> {
    this.toldAt = performance.now();
    this.onProgress({ ...this.progress });
    await nextTurn();
    if (this.failure) throw this.failure;
  }

  private async write(bytes: Buffer): Promise<void> {
    const { bytesPerSecond: rate } = this.options;
    const most = rate ? Math.ceil(rate / 10) : bytes.length;
    for (let at = 0; at < bytes.length; at += most) {
      const piece = bytes.subarray(at, at + most);
      if (rate) {
        // Idle time gives a credit of at most a tenth of a second.
        this.freeAt = Math.max(this.freeAt, performance.now() - 100) + (piece.length / rate) * 1_000;
        if (this.freeAt > performance.now()) await sleep(this.freeAt - performance.now());
      }
      await writeToLink(this.link, piece);
      this.progress.bytes += piece.length;
      if (this.failure || performance.now() - this.toldAt >= PROGRESS_MS) await this.tell();
    }
  }

  private async read(): Promise<MirrorMessage> {
    const { message } = (await this.frames.next()).value;
    if (message.kind === 'failed') throw new Error(message.why);
    return message;
  }

  private listen(): void {
    this.answer = this.read();
    this.answer.catch((error) => {
      this.failure = error;
    });
  }
}

/** The spool lies on the volume's disk if it can, since the folder for temporary files may be in memory. */
function openSpool(folder: string): number {
  try {
    return openTempFile(folder);
  } catch {
    return openTempFile('/var/tmp');
  }
}
