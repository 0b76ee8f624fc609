/** Checks by a plain TCP connect whether anything answers on a port (rule V10). */
import { connect } from 'node:net';

export type TcpProbeResult = 'open' | 'refused' | 'timeout' | 'unreachable';

/**
 * Connects and closes at once without sending anything. Never throws; a name that does not resolve is
 * `unreachable`.
 */
export function probeTcp(address: string, port: number, timeoutMs: number): Promise<TcpProbeResult> {
  return new Promise((resolve) => {
    const socket = connect({ host: address, port });
    const done = (result: TcpProbeResult): void => {
      clearTimeout(timer);
      // Close in an orderly way: a service that treats ECONNRESET as fatal must survive being probed.
      socket.destroy();
      resolve(result);
    };
    // On a busy host the answer may wait unread when the timer fires.
    const timer = setTimeout(() => setImmediate(done, 'timeout'), timeoutMs);
    socket.once('connect', () => done('open'));
    socket.on('error', (error: NodeJS.ErrnoException) => done(verdictOf(error.code)));
  });
}

function verdictOf(code: string | undefined): TcpProbeResult {
  if (code === 'ECONNREFUSED' || code === 'ECONNRESET') return 'refused';
  return code === 'ETIMEDOUT' ? 'timeout' : 'unreachable';
}
