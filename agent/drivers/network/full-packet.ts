/** Checks whether a packet of full size reaches the port of another agent (rule V31). */
import { connect } from 'node:net';
import { loadTcpInfoBinding, tcpInfo } from '../mesh/tcp-info.ts';

/** `narrow`: the connection opened, but the packet was not acknowledged. A refusal counts as `reached`. */
export type MtuProbeResult = 'reached' | 'narrow' | 'silent';

/** An agent closes a connection at once if it begins with these bytes. */
const FILLER = 0xff;

export async function sendFullPacket(
  { address, port, mtu }: { address: string; port: number; mtu: number },
  timeoutMs: number,
): Promise<MtuProbeResult> {
  await loadTcpInfoBinding();
  const { promise, resolve } = Promise.withResolvers<MtuProbeResult>();
  const socket = connect({ host: address, port }).resume();
  let isOpen = false;
  const judge = (): void => {
    const info = tcpInfo(socket);
    if (isOpen) resolve(info?.isRepeating && info.ackedBytes <= 1 ? 'narrow' : 'reached');
    else resolve('silent');
  };
  // On a busy host the answer may wait unread when the timer fires.
  const timer = setTimeout(() => setImmediate(judge), timeoutMs);
  socket.once('connect', () => {
    isOpen = true;
    timer.refresh();
    socket.write(Buffer.alloc(mtu, FILLER));
  });
  socket.once('end', judge);
  socket.on('error', ({ code }: NodeJS.ErrnoException) =>
    resolve(isOpen || code === 'ECONNREFUSED' || code === 'ECONNRESET' ? 'reached' : 'silent'),
  );
  return promise.finally(() => {
    clearTimeout(timer);
    socket.destroy();
  });
}
