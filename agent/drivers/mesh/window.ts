import { interceptMethod } from './before.ts';

/** A small part of the smallest window, 256 KiB, so that a sender never waits for an update that is held back. */
const HELD_BACK_BYTES = 16 * 1024;

/** Lets an open stream update its window only when it has received some kilobytes. libp2p's yamux would answer each piece of data with an update, which doubles the packets of small messages. */
export function batchWindowUpdates(stream: { protocol?: string }): void {
  interceptMethod(stream, 'sendWindowUpdate', () => {
    const receivedBytes = Reflect.get(stream, 'recvWindow') - Reflect.get(stream, 'recvWindowCapacity');
    return !(stream.protocol && receivedBytes < HELD_BACK_BYTES);
  });
}
