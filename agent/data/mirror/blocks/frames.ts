/**
 * The messages between sender and receiver. The index file and the spool use the same format: a frame is two
 * lengths, JSON, and data.
 */
import { on } from 'node:events';
import { readSync, writeSync } from 'node:fs';
import type { Readable, Writable } from 'node:stream';
import {
  flag,
  integer,
  list,
  nullable,
  type TaggedUnion,
  taggedUnion,
  text,
} from '../../../../protocol/base/wire/shape.ts';
import { STRIPE_BYTES } from './sums.ts';
import { indexEntryShape, indexPathShape } from './tree.ts';

const MESSAGES = {
  /** The sender begins with the bytes that each volume takes on its disk. */
  sizes: { bytes: list(integer()) },
  /** The receiver answers with an index for each volume: this message, changes without data, and `done`. */
  index: { key: text(32), isKept: flag },
  /** The following changes belong to this volume. */
  volume: { at: integer() },
  remove: { path: indexPathShape },
  put: { path: indexPathShape, entry: indexEntryShape },
  /** The frame's data has the blocks whose checksums have changed, except holes. */
  stripe: { path: indexPathShape, stripe: integer(0, 2 ** 32), sums: text() },
  /**
   * Ends a sync. A time means that the sync has made a complete copy. The receiver answers with `done` once
   * all is on its disk.
   */
  end: { takenAtMs: nullable(integer()) },
  done: {},
  failed: { why: text(10_000) },
};
export type MirrorMessage = TaggedUnion<typeof MESSAGES>;
const messageShape = taggedUnion(MESSAGES);

export interface MirrorFrame {
  message: MirrorMessage;
  /** valid until the next frame is read */
  data: Buffer;
}

const HEAD = 8;
const MAX_BYTES = 4 * STRIPE_BYTES;
/** Frames are gathered up to this size, since small writes cost more than their bytes. */
const BATCH_BYTES = 262_144;

export const OUT_OF_ORDER_MESSAGE = 'the other host sent a message out of order';

export class FrameBatch {
  private buffer = Buffer.alloc(0);
  private length = 0;

  /** Copies the data. Returns true if the batch is worth a write. */
  add(message: MirrorMessage, data: readonly Buffer[] = []): boolean {
    const json = JSON.stringify(message);
    const [jsonBytes, dataBytes] = [Buffer.byteLength(json), data.reduce((sum, one) => sum + one.length, 0)];
    const needed = this.length + HEAD + jsonBytes + dataBytes;
    if (needed > this.buffer.length) {
      const larger = Buffer.allocUnsafe(needed + BATCH_BYTES);
      this.buffer.copy(larger, 0, 0, this.length);
      this.buffer = larger;
    }
    this.buffer.writeUInt32LE(jsonBytes, this.length);
    this.buffer.writeUInt32LE(dataBytes, this.length + 4);
    this.length += HEAD + this.buffer.write(json, this.length + HEAD);
    for (const one of data) this.length += one.copy(this.buffer, this.length);
    return this.length >= BATCH_BYTES;
  }

  /** The bytes are valid until the next `add`. New memory for each batch would cost more than the sums do. */
  take(): Buffer {
    const taken = this.buffer.subarray(0, this.length);
    this.length = 0;
    return taken;
  }
}

/** Returns a function that takes bytes in pieces of any size, and yields the frames that they complete. */
function splitter(): (piece: Buffer) => Generator<MirrorFrame> {
  const head = Buffer.alloc(HEAD);
  const body = Buffer.allocUnsafe(MAX_BYTES);
  let target = head;
  let filled = 0;
  return function* (piece) {
    for (let at = 0; at < piece.length;) {
      const copied = piece.copy(target, filled, at);
      at += copied;
      filled += copied;
      if (filled < target.length) return;
      const [full, jsonBytes] = [target, head.readUInt32LE(0)];
      const length = jsonBytes + head.readUInt32LE(4);
      if (jsonBytes === 0 || length > MAX_BYTES) throw new Error('a message of the copy is damaged');
      [target, filled] = [full === head ? body.subarray(0, length) : head, 0];
      if (full === head) continue;
      const message = messageShape(JSON.parse(full.toString('utf8', 0, jsonBytes)), 'message');
      if (!message) throw new Error('the other host sent an unknown message: upgrade this host');
      yield { message, data: full.subarray(jsonBytes) };
    }
  };
}

/** Throws when the link ends. Each side knows which message is the last, so it never reads to the end. */
export async function* framesFromLink(link: Readable): AsyncGenerator<MirrorFrame, never> {
  const split = splitter();
  // The stream's own iterator would copy all pieces that wait into one.
  const pieces = link.readable ? on(link, 'data', { close: ['end', 'close'], highWaterMark: 64 }) : [];
  for await (const [piece] of pieces) for (const frame of split(piece)) yield frame;
  throw new Error('the connection broke');
}

/** Resolves when `bytes` may be reused. Also resolves if the link broke, which the link's reader reports. */
export const writeToLink = (link: Writable, bytes: Buffer): Promise<void> =>
  new Promise((resolve) => {
    const done = (): void => {
      link.off('close', done);
      resolve();
    };
    link.on('close', done).write(bytes, done);
  });

export function* framesFromFile(fd: number): Generator<MirrorFrame> {
  const split = splitter();
  for (const piece of readChunks(fd)) yield* split(piece);
}

/** Each piece is valid until the next one is read. */
export function* readChunks(fd: number): Generator<Buffer> {
  const piece = Buffer.allocUnsafe(STRIPE_BYTES);
  for (let at = 0; ;) {
    const length = readSync(fd, piece, 0, STRIPE_BYTES, at);
    if (length === 0) return;
    at += length;
    yield piece.subarray(0, length);
  }
}

/** Without `at`, appends. */
export function writeAll(fd: number, bytes: Buffer, at?: number): void {
  for (let done = 0; done < bytes.length;)
    done += writeSync(fd, bytes, done, bytes.length - done, at === undefined ? null : at + done);
}

/** Fills the buffer, with zeros beyond the end of the file. Returns false if the file was too short. */
export function readZeroPadded(fd: number, into: Buffer, at: number): boolean {
  for (let done = 0; done < into.length;) {
    const length = readSync(fd, into, done, into.length - done, at + done);
    if (length === 0) {
      into.fill(0, done);
      return false;
    }
    done += length;
  }
  return true;
}
