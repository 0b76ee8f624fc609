/** Sends datagrams as fast as possible, a few at a time so that the replies are read. */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { happens, until } from '../mesh/nodes.ts';

const BURST = 200;
/** Longest wait until there is a reply to each. */
const ANSWERS_MS = 1_000;

export interface Shot {
  sentBytes: number;
  heardBytes: number;
  /** datagrams that came back */
  heard: number;
}

/** `least`: replies that must come, however long a busy machine takes for them. */
export async function shoot(
  to: { port: number; address: string },
  count: number,
  packet: (i: number) => Uint8Array,
  least = 0,
): Promise<Shot> {
  const socket = createSocket('udp4').bind(0, '127.0.0.1');
  await once(socket, 'listening');
  const shot: Shot = { sentBytes: 0, heardBytes: 0, heard: 0 };
  socket.on('message', (reply) => {
    shot.heardBytes += reply.length;
    shot.heard += 1;
  });
  for (let i = 0; i < count; i += BURST) {
    const sent = Array.from({ length: Math.min(BURST, count - i) }, (_, j) => {
      const bytes = packet(i + j);
      shot.sentBytes += bytes.length;
      return new Promise((done) => socket.send(bytes, to.port, to.address, done));
    });
    await Promise.all(sent);
    // Sending alone never yields to the event loop, so the test's honest clients would stand still meanwhile.
    await nextTurn();
  }
  await until('the first replies', () => shot.heard >= least);
  await happens(() => shot.heard >= count, ANSWERS_MS);
  socket.close();
  return shot;
}
