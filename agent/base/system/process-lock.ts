/**
 * Named locks that only one process of this machine may hold. They are abstract sockets, since lock files
 * would outlive a crash.
 */
import { once } from 'node:events';
import { connect, createServer } from 'node:net';

/** Timeout for the holder's pid: the holder may be a program that never answers. */
const ANSWER_MS = 1_000;

export interface ProcessLock {
  /**
   * the process that holds the lock, as ` (process 12)`, or '' if it does not answer; null: we hold the lock
   * until `release`
   */
  holder: string | null;
  release(): void;
}

/**
 * Takes a lock within this network namespace. Agents in containers on the host's network see the lock too.
 */
export async function acquireProcessLock(name: string): Promise<ProcessLock> {
  // Every user of this machine can connect, so each connection is closed at once and its errors are ignored.
  const server = createServer((client) => {
    client.on('error', () => undefined).end(String(process.pid), () => client.destroy());
  });
  const isTaken = await new Promise<boolean>((done) => {
    server.on('error', (error) => done('code' in error && error.code === 'EADDRINUSE'));
    server.listen(`\0${name}`, () => done(false));
  });
  server.unref();
  return { holder: isTaken ? await holderOf(name) : null, release: () => void server.close() };
}

async function holderOf(name: string): Promise<string> {
  const asked = connect(`\0${name}`);
  try {
    const [answer] = await once(asked, 'data', { signal: AbortSignal.timeout(ANSWER_MS) });
    return /^\d+$/.test(String(answer)) ? ` (process ${String(answer)})` : '';
  } catch {
    return '';
  } finally {
    asked.destroy();
  }
}
