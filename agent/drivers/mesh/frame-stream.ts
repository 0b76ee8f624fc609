/**
 * Sends and receives whole messages over a libp2p stream: 4 bytes of length (big-endian), then that many
 * bytes.
 */
import type { Stream } from '@libp2p/interface';
import { countCarried } from './garbage.ts';
import type { BulkConnector } from './second-connection.ts';

/**
 * Largest message in either direction. It bounds the memory that a hostile member can make us use at once.
 */
export const MAX_FRAME_BYTES = 1024 * 1024;

const HEADER_BYTES = 4;
/** The sender is paused while more unread bytes than this wait. */
const READ_AHEAD_BYTES = 64 * 1024;
/** Above this number the chunks of a message are concatenated, since each chunk has a memory overhead. */
const MAX_PIECES = 1_024;
/** Writers wait while this much is queued in the stream. */
const WRITE_AHEAD_BYTES = 256 * 1024;
/** One call between two hosts: messages go both ways, and a slow reader slows the writer down. */
export interface CallStream {
  /**
   * Returns the next message, or undefined when the peer has ended its side. Throws one line if the stream
   * broke.
   */
  read(): Promise<Uint8Array | undefined>;
  /**
   * Resolves when the stream can take more. Throws one line if the stream is closed or the message is over 1
   * MiB.
   */
  write(message: Uint8Array): Promise<void>;
  /** Ends this side. Messages already written still arrive. */
  end(): Promise<void>;
  /** Ends both sides at once. Messages under way are lost. */
  abort(why: string): void;
  /** Aborts when both directions of the stream have ended, for whatever reason. */
  readonly closed: AbortSignal;
  /** opens another connection to the same host, for bulk data */
  readonly second?: BulkConnector;
}

export function encodeFrame(message: Uint8Array): Uint8Array {
  if (message.length > MAX_FRAME_BYTES) {
    throw new Error(`message of ${message.length} bytes is over the limit of ${MAX_FRAME_BYTES}`);
  }
  const out = new Uint8Array(HEADER_BYTES + message.length);
  new DataView(out.buffer).setUint32(0, message.length);
  out.set(message, HEADER_BYTES);
  return out;
}

export interface StreamReadLimits {
  maxFrameBytes?: number;
  /** gets the change in bytes that have arrived and were not read */
  onUnread?: (change: number) => void;
}

/**
 * Calls `onFrame` for each message and waits for its promise. `onEnd` gets no error only if the peer closed
 * its side: libp2p ends a stream cleanly when a process dies, and a cut log must not look complete.
 */
export function readFrames(
  stream: Stream,
  onFrame: (message: Uint8Array) => Promise<void> | undefined,
  onEnd: (error?: Error) => void,
  { maxFrameBytes = MAX_FRAME_BYTES, onUnread = () => {} }: StreamReadLimits = {},
): void {
  const buffer = createPieces();
  let over = false;
  let finished = stream.remoteWriteStatus === 'closed' && stream.status === 'open';
  const end = (error?: Error): void => {
    if (over) return;
    over = true;
    const whole = finished && buffer.bytes === 0;
    onEnd(error ?? (whole ? undefined : new Error('connection was lost')));
  };
  stream.addEventListener('remoteCloseWrite', () => {
    finished = true;
  });
  stream.addEventListener('end', () => {
    // An abort or reset also ends reading. The `close` event that follows has its reason.
    if (stream.status !== 'aborted' && stream.status !== 'reset') end();
  });
  stream.addEventListener('close', (event) => {
    if (event.error || stream.readableEnded) end(event.error);
  });
  stream.addEventListener('message', (event) => {
    onUnread(event.data.byteLength);
    buffer.add(event.data.subarray());
    let held: Promise<void> | undefined;
    while (!over) {
      const size = buffer.size();
      if (size !== undefined && size > maxFrameBytes)
        return stream.abort(new Error(`peer sent a message of ${size} bytes`));
      const message = buffer.take();
      if (!message) break;
      held = onFrame(message) ?? held;
    }
    if (!held) return;
    setReading(stream, false);
    void held.then(() => setReading(stream, true));
  });
  if (stream.readableEnded) end();
}

/** Resolves when the stream can take more. Throws if it closes before. */
export async function waitUntilWritable(stream: Stream): Promise<void> {
  // Do not use libp2p's onDrain(): its promise stays resolved after the first time, so writers would no
  // longer wait.
  if (stream.writeBufferLength < WRITE_AHEAD_BYTES) return;
  const { promise, resolve } = Promise.withResolvers<void>();
  const settle = (): void => resolve();
  stream.addEventListener('idle', settle, { once: true });
  stream.addEventListener('close', settle, { once: true });
  await promise;
  stream.removeEventListener('idle', settle);
  stream.removeEventListener('close', settle);
  if (stream.writeStatus !== 'writable') throw new Error('connection was lost');
}

/** `joinedBytes`: small messages are coalesced up to this size, and sent at the next tick. */
export function createCallStream(stream: Stream, limits: StreamReadLimits = {}, joinedBytes = 0): CallStream {
  const unread: Uint8Array[] = [];
  const gone = new AbortController();
  const sending = joinWrites(stream, joinedBytes);
  let unreadBytes = 0;
  let ended: { error?: Error } | undefined;
  let wake = (): void => {};
  stream.addEventListener('close', () => gone.abort());
  readFrames(
    stream,
    (message) => {
      countCarried(message.length);
      unread.push(message);
      unreadBytes += message.length;
      if (unreadBytes > READ_AHEAD_BYTES) setReading(stream, false);
      wake();
      return undefined;
    },
    (error) => {
      ended = error ? { error } : {};
      wake();
    },
    limits,
  );
  return {
    closed: gone.signal,
    async read() {
      while (unread.length === 0 && !ended) {
        await new Promise<void>((resolve) => {
          wake = resolve;
        });
      }
      const message = unread.shift();
      if (!message && ended?.error) throw ended.error;
      unreadBytes -= message?.length ?? 0;
      if (message) limits.onUnread?.(-message.length - HEADER_BYTES);
      if (unreadBytes <= READ_AHEAD_BYTES / 2) setReading(stream, true);
      return message;
    },
    async write(message) {
      if (stream.writeStatus !== 'writable') throw new Error('connection was lost');
      countCarried(message.length);
      sending.add(encodeFrame(message));
      await waitUntilWritable(stream);
    },
    end() {
      sending.flush();
      return stream.close().catch(() => {});
    },
    abort(why) {
      sending.flush();
      stream.abort(new Error(why));
    },
  };
}

/**
 * Joins small messages that are written in one go, such as the lines of a log. Otherwise each is encrypted
 * and sent by itself.
 */
function joinWrites(stream: Stream, mostBytes: number): { add(bytes: Uint8Array): void; flush(): void } {
  let waiting: Uint8Array[] = [];
  let waitingBytes = 0;
  const flush = (): void => {
    const [first, ...more] = waiting;
    waiting = [];
    waitingBytes = 0;
    if (!first || stream.writeStatus !== 'writable') return;
    try {
      stream.send(more.length === 0 ? first : Buffer.concat([first, ...more]));
    } catch {
      stream.abort(new Error('connection was lost'));
    }
  };
  return {
    flush,
    add(bytes) {
      waitingBytes += bytes.length;
      if (waiting.push(bytes) === 1) process.nextTick(flush);
      if (waitingBytes >= mostBytes) flush();
    },
  };
}

/** Streams whose resume() is running, and whether they should read on after it. */
const resuming = new WeakMap<Stream, boolean>();

/**
 * Pauses or resumes an open stream; libp2p throws for a closed stream. A pause during resume() is deferred
 * until resume() has returned. Otherwise libp2p would keep granting the sender new windows until the buffer
 * is full and the stream breaks.
 */
function setReading(stream: Stream, reading: boolean): void {
  if (resuming.has(stream)) {
    resuming.set(stream, reading);
    return;
  }
  if (stream.readStatus === 'readable' && !reading) stream.pause();
  if (stream.readStatus !== 'paused' || !reading) return;
  resuming.set(stream, true);
  try {
    stream.resume();
  } finally {
    const goesOn = resuming.get(stream);
    resuming.delete(stream);
    if (!goesOn) setReading(stream, false);
  }
}

/** Collects the pieces of messages that are not complete yet. */
function createPieces(): {
  readonly bytes: number;
  add(piece: Uint8Array): void;
  /** length of the next message, once its header is there */
  size(): number | undefined;
  /** the next message, once it is complete */
  take(): Uint8Array | undefined;
} {
  let pieces: Uint8Array[] = [];
  let bytes = 0;
  const join = (): Uint8Array => {
    const whole = pieces.length === 1 && pieces[0] ? pieces[0] : Buffer.concat(pieces);
    pieces = [whole];
    return whole;
  };
  const size = (): number | undefined => {
    if (bytes < HEADER_BYTES) return undefined;
    const head = (pieces[0]?.length ?? 0) < HEADER_BYTES ? join() : (pieces[0] ?? join());
    return new DataView(head.buffer, head.byteOffset).getUint32(0);
  };
  return {
    get bytes() {
      return bytes;
    },
    add(piece) {
      pieces.push(piece);
      bytes += piece.length;
      if (pieces.length > MAX_PIECES) join();
    },
    size,
    take() {
      const length = size();
      if (length === undefined || bytes < HEADER_BYTES + length) return undefined;
      const whole = join();
      const rest = whole.subarray(HEADER_BYTES + length);
      pieces = rest.length === 0 ? [] : [rest];
      bytes = rest.length;
      return whole.slice(HEADER_BYTES, HEADER_BYTES + length);
    },
  };
}
