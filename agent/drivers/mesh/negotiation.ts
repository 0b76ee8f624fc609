/**
 * Limits the length of libp2p's protocol negotiation lines, which it reads before a peer is authenticated.
 * libp2p reads a line's length prefix without a limit, and some 100 kB of 0xff would block the agent for
 * seconds. Here such a line closes its connection or stream.
 */

import { Socket } from 'node:net';
import { noise } from '@chainsafe/libp2p-noise';
import { yamux } from '@chainsafe/libp2p-yamux';
import type {
  ConnectionEncrypter,
  ConnectionProtector,
  MessageStream,
  StreamMuxer,
  StreamMuxerFactory,
} from '@libp2p/interface';

type Encryption = ReturnType<typeof noise>;
type Multiplexing = ReturnType<typeof yamux>;

/** Bytes of a line's length. Two allow 16,383, far above the longest line of libp2p. */
const MAX_LENGTH_BYTES = 2;
const NOISE_LINE = '/noise\n';

/** Checks the negotiation lines of every connection, up to the line that starts the Noise handshake. */
export const limitNegotiationLines = (): ConnectionProtector => ({
  protect: (connection) => {
    guard(connection, (line) => line === NOISE_LINE);
    coalesceWrites(connection);
    return Promise.resolve(connection);
  },
});

/**
 * Wraps Noise so that the handshake must also select the multiplexer. Agents always do that, so a peer that
 * would negotiate the multiplexer afterwards is refused.
 */
export const noiseRequiringMuxer =
  (...options: Parameters<typeof noise>): ((...parts: Parameters<Encryption>) => ConnectionEncrypter) =>
  (...parts) => {
    const inner: ConnectionEncrypter = noise(...options)(...parts);
    const whole = <T extends { streamMuxer?: unknown }>(secured: T): T => {
      if (!secured.streamMuxer) throw new Error('its handshake did not name a multiplexer');
      return secured;
    };
    return {
      protocol: inner.protocol,
      secureInbound: async (...args) => whole(await inner.secureInbound(...args)),
      secureOutbound: async (...args) => whole(await inner.secureOutbound(...args)),
    };
  };

/** Checks the lines of every stream that a peer opens, up to its protocol. */
export const lineLimitedYamux =
  (...options: Parameters<typeof yamux>): ((...parts: Parameters<Multiplexing>) => StreamMuxerFactory) =>
  (...parts) => {
    const inner: StreamMuxerFactory = yamux(...options)(...parts);
    return {
      protocol: inner.protocol,
      createStreamMuxer: (connection) => {
        const muxer = inner.createStreamMuxer(connection);
        dropFramesAfterClose(muxer, connection);
        interceptMethod(muxer, 'onRemoteStream', (stream) => {
          if (!isGuarded(stream)) return true;
          guard(stream, () => stream.protocol !== '');
          batchWindowUpdates(stream);
          return true;
        });
        return muxer;
      },
    };
  };

interface Guarded {
  abort(error: Error): void;
  protocol?: string;
}

const isGuarded = (value: unknown): value is Guarded =>
  typeof value === 'object' && value !== null && 'abort' in value;

/** Checks what a stream receives. `isLast` is called after each line. */
function guard(stream: Guarded, isLast: (line: string) => boolean): void {
  const isShort = createLineCheck(isLast);
  interceptMethod(stream, 'onData', (data) => {
    const bytes = data instanceof Uint8Array ? data : subarrayOf(data);
    // An open stream may carry anything.
    if (stream.protocol || isShort(bytes)) return true;
    stream.abort(new Error('it sent a line that does not end'));
    return false;
  });
}

function subarrayOf(data: unknown): Uint8Array {
  const read: unknown = typeof data === 'object' && data !== null ? Reflect.get(data, 'subarray') : undefined;
  const bytes: unknown = typeof read === 'function' ? Reflect.apply(read, data, []) : undefined;
  if (bytes instanceof Uint8Array) return bytes;
  throw new Error('libp2p has changed: its data are not bytes, so its lines cannot be checked');
}

/**
 * Parses varint-prefixed lines from chunks of any size. Returns false once a length prefix has too many
 * bytes.
 */
function createLineCheck(isLast: (line: string) => boolean): (bytes: Uint8Array) => boolean {
  let isOver = false;
  let length: number[] = [];
  let left = 0;
  let line = '';
  const takeLength = (byte: number): boolean => {
    length.push(byte & 0x7f);
    if (byte >= 0x80) return length.length < MAX_LENGTH_BYTES;
    left = (length[0] ?? 0) + ((length[1] ?? 0) << 7);
    length = [];
    line = '';
    return true;
  };
  return (bytes) => {
    for (const byte of bytes) {
      if (isOver) break;
      if (left === 0) {
        if (!takeLength(byte)) return false;
        continue;
      }
      line += String.fromCharCode(byte);
      left -= 1;
      if (left === 0) isOver = isLast(line);
    }
    return true;
  };
}

/**
 * Drops the frames that yamux sends by itself after the connection has closed: when a paused reader resumes,
 * in a microtask after it has opened a stream, and when it is aborted. Nobody catches the error there, so it
 * would end the agent. Streams still get their `close` event, and a writer of data still gets its error.
 * Checking first would not work: Noise only learns by a write that its socket is closing.
 */
function dropFramesAfterClose(muxer: StreamMuxer, connection: MessageStream): void {
  const sendFrame: unknown = Reflect.get(muxer, 'sendFrame');
  if (typeof sendFrame !== 'function') throw new Error('libp2p has changed: it has no sendFrame');
  Reflect.set(muxer, 'sendFrame', (header: unknown, data?: unknown): unknown => {
    try {
      return Reflect.apply(sendFrame, muxer, [header, data]);
    } catch (error) {
      const isOfState = error instanceof Error && error.name === 'StreamStateError';
      if (isOfState && data === undefined && connection.status !== 'open') return false;
      throw error;
    }
  });
}

/**
 * Corks the socket, so that all writes of one tick are sent with one system call. libp2p writes a message's
 * length, body and tag separately, and each packet would wake the other host.
 */
function coalesceWrites(connection: object): void {
  const socket: unknown = Reflect.get(connection, 'socket');
  if (!(socket instanceof Socket)) throw new Error('libp2p has changed: its connection has no socket');
  const flush = (): true => {
    socket.uncork();
    return true;
  };
  interceptMethod(connection, 'sendData', () => {
    if (socket.writableCorked === 0) {
      socket.cork();
      process.nextTick(flush);
    }
    return true;
  });
  // Flush before a reset: the pending data may tell the peer why it is refused.
  interceptMethod(connection, 'sendReset', flush);
}

/**
 * A small part of the smallest window, 256 KiB, so that a sender never waits for an update that is held back.
 */
const HELD_BACK_BYTES = 16 * 1024;

/**
 * Lets an open stream update its window only when it has received some kilobytes. libp2p's yamux would answer
 * each piece of data with an update, which doubles the packets of small messages.
 */
function batchWindowUpdates(stream: { protocol?: string }): void {
  interceptMethod(stream, 'sendWindowUpdate', () => {
    const receivedBytes = Reflect.get(stream, 'recvWindow') - Reflect.get(stream, 'recvWindowCapacity');
    return !(stream.protocol && receivedBytes < HELD_BACK_BYTES);
  });
}

/**
 * Calls `check` with the first argument before a method of libp2p, and skips the method if it returns false.
 */
function interceptMethod(target: object, method: string, check: (argument: unknown) => boolean): void {
  const inner: unknown = Reflect.get(target, method);
  if (typeof inner !== 'function') throw new Error(`libp2p has changed: it has no ${method}`);
  Reflect.set(target, method, (argument: unknown): unknown =>
    check(argument) ? Reflect.apply(inner, target, [argument]) : undefined,
  );
}
