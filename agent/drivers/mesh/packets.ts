import { Socket } from 'node:net';
import { interceptMethod } from './before.ts';

/** Corks the socket, so that all writes of one tick are sent with one system call. libp2p writes a message's length, body and tag separately, and each packet would wake the other host. */
export function coalesceWrites(connection: object): void {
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
