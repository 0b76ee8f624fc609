/** Joins the pieces of messages into one packet. libp2p writes length, body and tag one by one, and each wakes the other host. */
import { Socket } from 'node:net';
import { before } from './before.ts';

/** Lets all that is written to a TCP connection in one go leave with one system call. */
export function joinPackets(connection: object): void {
  const socket: unknown = Reflect.get(connection, 'socket');
  if (!(socket instanceof Socket)) throw new Error('libp2p has changed: its connection has no socket');
  const flush = (): true => {
    socket.uncork();
    return true;
  };
  before(connection, 'sendData', () => {
    if (socket.writableCorked === 0) {
      socket.cork();
      process.nextTick(flush);
    }
    return true;
  });
  // Last words before a reset may tell the peer why it is refused.
  before(connection, 'sendReset', flush);
}
