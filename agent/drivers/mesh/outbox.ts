/**
 * Sends messages to single hosts, in order. Each host has its own queue and stream, so that a slow host
 * delays no other host.
 */
import type { Stream } from '@libp2p/interface';
import type { HostId } from '../../../protocol/base/identity.ts';
import { errorText } from '../../base/system/error-text.ts';
import { encodeFrame, MAX_FRAME_BYTES, waitUntilWritable } from './frame-stream.ts';
import type { MeshLink } from './links.ts';

export const UNICAST_PROTOCOL = '/shoal/frames/1';

export interface Outbox {
  /** opens a stream of `UNICAST_PROTOCOL`, and dials first if there is no link */
  readonly open: (host: HostId, signal: AbortSignal) => Promise<{ link: MeshLink; stream: Stream }>;
  readonly log: (line: string) => void;
  readonly queues: Map<HostId, Queue>;
}

interface Queue {
  readonly messages: Uint8Array[];
  bytes: number;
  sending: boolean;
  /** the overflow was logged; false again once a message fits into the queue */
  overflowed: boolean;
  /** the stream and its link */
  stream?: Stream;
  link?: MeshLink;
}

const MAX_QUEUE_BYTES = 16 * 1024 * 1024;
const OPEN_STREAM_MS = 10_000;

export const createOutbox = (options: Pick<Outbox, 'open' | 'log'>): Outbox => ({
  ...options,
  queues: new Map(),
});

/**
 * Queues a message. Never throws: messages that cannot be delivered are dropped and logged, and repair brings
 * their rows later.
 */
export function enqueueMessage(outbox: Outbox, host: HostId, message: Uint8Array): void {
  if (message.length > MAX_FRAME_BYTES) {
    outbox.log(
      `dropped a message of ${message.length} bytes for ${host}: it is over the limit of ${MAX_FRAME_BYTES}`,
    );
    return;
  }
  const queue = outbox.queues.get(host) ?? { messages: [], bytes: 0, sending: false, overflowed: false };
  outbox.queues.set(host, queue);
  if (queue.bytes + message.length > MAX_QUEUE_BYTES) {
    if (!queue.overflowed)
      outbox.log(`dropped messages for ${host}: ${queue.bytes} bytes are already waiting`);
    queue.overflowed = true;
    return;
  }
  queue.overflowed = false;
  queue.messages.push(message);
  queue.bytes += message.length;
  if (!queue.sending) void drain(outbox, host, queue);
}

/**
 * Drops the stream of a link that has ended or was replaced. The next message opens a new stream on the
 * current link.
 */
export function dropOutboxStream(outbox: Outbox, link: MeshLink): void {
  const queue = outbox.queues.get(link.host);
  if (queue?.link !== link) return;
  queue.stream?.close().catch(() => {});
  delete queue.stream;
  delete queue.link;
}

async function drain(outbox: Outbox, host: HostId, queue: Queue): Promise<void> {
  queue.sending = true;
  try {
    while (queue.messages.length > 0) {
      const stream = isWritable(queue.stream) ? queue.stream : await openStream(outbox, host, queue);
      const message = queue.messages.shift();
      if (!message) break;
      queue.bytes -= message.length;
      if (queue.link) queue.link.usedAt = performance.now();
      await sendOver(stream, message);
    }
  } catch (error) {
    const why = errorText(error);
    outbox.log(`dropped ${queue.messages.length} messages for ${host}: ${why}`);
    queue.messages.length = 0;
    queue.bytes = 0;
  } finally {
    queue.sending = false;
    if (queue.messages.length === 0 && !isWritable(queue.stream)) outbox.queues.delete(host);
  }
}

/**
 * Sends over a stream. If the stream breaks, its messages are lost, and the next message gets a new stream.
 */
async function sendOver(stream: Stream, message: Uint8Array): Promise<void> {
  try {
    stream.send(encodeFrame(message));
    await waitUntilWritable(stream);
  } catch {
    stream.abort(new Error('could not send'));
  }
}

const isWritable = (stream: Stream | undefined): stream is Stream => stream?.writeStatus === 'writable';

async function openStream(outbox: Outbox, host: HostId, queue: Queue): Promise<Stream> {
  const { link, stream } = await outbox.open(host, AbortSignal.timeout(OPEN_STREAM_MS));
  queue.stream = stream;
  queue.link = link;
  return stream;
}
