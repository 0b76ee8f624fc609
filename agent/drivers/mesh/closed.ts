/**
 * yamux sends frames of its own without checking that the connection is still open: when a paused reader resumes,
 * in a microtask after it has opened a stream, and when it is aborted. Nobody catches the error there, so it would end the agent.
 */
import type { MessageStream, StreamMuxer } from '@libp2p/interface';

/**
 * Drops those frames once the connection takes no more. Streams learn of its end by their `close` event, and a writer of data
 * still gets its error. Asking first would not do, because Noise only finds out by a write that its socket is closing.
 */
export function dropLateFrames(muxer: StreamMuxer, connection: MessageStream): void {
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
