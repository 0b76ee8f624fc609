/** Makes the streams of calls, and counts them and their unread bytes for each link. */
import type { Stream } from '@libp2p/interface';
import { type CallStream, createCallStream, type StreamReadLimits } from './frame-stream.ts';
import type { MeshLink } from './links.ts';
import { bulkConnector, type PendingBulkTickets } from './second-connection.ts';

/** unread bytes of all calls that one member has opened here */
const MAX_UNREAD_BYTES = 32 * 1024 * 1024;
/** Small messages of a call are coalesced up to this size. */
const JOINED_BYTES = 16 * 1024;

export function trackedCallStream(
  expected: PendingBulkTickets,
  link: MeshLink,
  stream: Stream,
  limits: StreamReadLimits = {},
): CallStream {
  link.calls += 1;
  stream.addEventListener('close', () => {
    link.calls -= 1;
    link.usedAt = performance.now();
  });
  return { ...createCallStream(stream, limits, JOINED_BYTES), second: bulkConnector(expected, link) };
}

/**
 * Limits the unread bytes of all calls that a member has opened. Calls that this host opened do not count:
 * the logs of a hundred tasks may all wait for one slow reader.
 */
export function limitUnreadBytes(link: MeshLink, stream: Stream): StreamReadLimits {
  let unread = 0;
  let isOver = false;
  stream.addEventListener('close', () => {
    link.unread -= unread;
    isOver = true;
  });
  return {
    onUnread(change) {
      if (isOver) return;
      unread += change;
      link.unread += change;
      if (link.unread > MAX_UNREAD_BYTES) stream.abort(new Error('too much is unread'));
    },
  };
}
