import type { MessageStream, StreamMuxer } from '@libp2p/interface';

/** Drops the frames that yamux sends by itself after the connection has closed: when a paused reader resumes, in a microtask after it has opened a stream, and when it is aborted. Nobody catches the error there, so it would end the agent. Streams still get their `close` event, and a writer of data still gets its error. Checking first would not work: Noise only learns by a write that its socket is closing. */
export function dropFramesAfterClose(muxer: StreamMuxer, connection: MessageStream): void {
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
