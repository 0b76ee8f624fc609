/**
 * A channel: one of our programs runs as a child process on two hosts, with a link between the two children.
 * The data passes neither agent, and is encrypted by native code.
 */
import type { Socket } from 'node:net';
import { waitForStreamDrain } from '../../drivers/engine/writing.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';
import { openDirectConnection } from './direct.ts';
import { type BulkChild, startBulkChild } from './process.ts';
import type { RpcProxy } from './remote.ts';

export interface BulkChannel<T> {
  /** The methods of this host's child. They reject with one line once the channel has ended. */
  child: RpcProxy<T>;
  /** false: no separate connection could be made, so the data goes over the call, which is slow */
  isDirect: boolean;
  /**
   * Ends both children and the call at once. Data under way is lost, so the side that receives the last
   * message closes.
   */
  close(): void;
  /** resolves when this host's child and its process group are gone; never rejects */
  ended: Promise<void>;
}

const CLOSED = 'the copy was stopped';
const LOST = 'the connection broke';

/**
 * Both hosts call this on the stream of an accepted call, which then belongs to the channel. `agent` has the
 * methods that the child may call. Rejects with one line.
 */
export async function openBulkChannel<T>(
  stream: CallStream,
  program: URL,
  agent: object,
): Promise<BulkChannel<T>> {
  try {
    const direct = await openDirectConnection(stream);
    const child = startBulkChild<T>(program, agent, direct ?? {});
    if (!direct) relay(child.socket, stream);
    // The children live no longer than the call (rule B2).
    if (stream.closed.aborted) child.end(LOST);
    stream.closed.addEventListener('abort', () => child.end(LOST), { once: true });
    return channelOf(child, direct !== null, () => stream.abort(CLOSED));
  } catch (error) {
    stream.abort(CLOSED);
    throw error;
  }
}

/** A channel between two children on this host. */
export function openLocalBulkPair<T>(
  program: URL,
  agent1: object,
  agent2: object,
): [BulkChannel<T>, BulkChannel<T>] {
  const first = startBulkChild<T>(program, agent1);
  try {
    const second = startBulkChild<T>(program, agent2, { socket: first.socket });
    return [channelOf(first, true, () => second.end(LOST)), channelOf(second, true, () => first.end(LOST))];
  } catch (error) {
    first.end(CLOSED);
    throw error;
  }
}

/** A child without a peer. */
export function openLoneBulkChild<T>(program: URL, agent: object): BulkChannel<T> {
  const child = startBulkChild<T>(program, agent);
  return channelOf(child, true, () => child.socket.destroy());
}

function channelOf<T>(child: BulkChild<T>, isDirect: boolean, endPeer: () => void): BulkChannel<T> {
  return {
    child: child.remote,
    isDirect,
    close() {
      child.end(CLOSED);
      endPeer();
    },
    ended: child.ended.then(endPeer),
  };
}

/**
 * Carries the link over the call. An empty message ends one direction: the end of both would close the call
 * too early.
 */
function relay(socket: Socket, stream: CallStream): void {
  socket.allowHalfOpen = true;
  socket.on('error', () => undefined);
  stream.closed.addEventListener('abort', () => socket.destroy(), { once: true });
  async function send(): Promise<void> {
    for await (const bytes of socket.iterator({ destroyOnReturn: false })) await stream.write(bytes);
    await stream.write(new Uint8Array());
  }
  async function receive(): Promise<void> {
    for (let bytes = await stream.read(); bytes?.length; bytes = await stream.read())
      if (!socket.write(bytes)) await waitForStreamDrain(socket);
    socket.end();
  }
  // The end of the child or of the call ends the channel, and tells why.
  for (const carry of [send, receive]) carry().catch(() => undefined);
}
