/** A TCP connection to a container of this host, in the form of a session (rule A13). */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { Readable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { firstLineOf } from '../../base/system/error-text.ts';
import type { Engine, ExecOutput, ExecSession } from '../../drivers/engine/engine.ts';
import { waitForStreamDrain } from '../../drivers/engine/writing.ts';

interface ForwardOptions {
  port: number;
  /** only checks that the container has an address, since a debugger may accept just one connection */
  dryRun: boolean;
}

const CONNECT_MS = 10_000;
/** A container that loses its network closes no connection. */
const KEEP_ALIVE_MS = 30_000;
/**
 * All connections read into this buffer. Node's own pieces of 64 KB take half as much processor time again.
 */
const buffer = Buffer.allocUnsafeSlow(255 * 1024);

/** Rejects with a one-line error. */
export async function connectToContainer(
  engine: Engine,
  container: string,
  { port, dryRun }: ForwardOptions,
): Promise<ExecSession> {
  const endpoint = await engine.endpoint(container, port);
  if (dryRun) return textSession('');
  const received = new Readable({ objectMode: true, highWaterMark: 1, read: () => void socket.resume() });
  const callback = (length: number): boolean => received.push(Buffer.from(buffer.subarray(0, length)));
  const socket = connect({ ...endpoint, allowHalfOpen: true, noDelay: true, onread: { buffer, callback } });
  // The session's output reports errors.
  for (const stream of [socket, received]) stream.on('error', () => undefined);
  finished(socket, { writable: false }).then(
    () => received.push(null),
    (error) => received.destroy(error),
  );
  try {
    await once(socket, 'connect', { signal: AbortSignal.timeout(CONNECT_MS) });
  } catch (error) {
    socket.destroy();
    throw new Error(explain(error, port));
  }
  return sessionOf(socket.setKeepAlive(true, KEEP_ALIVE_MS), received);
}

function explain(error: unknown, port: number): string {
  const { code } = error as NodeJS.ErrnoException;
  if (code === 'ECONNREFUSED')
    return `port ${port} is closed: check the number, and that the program listens on 0.0.0.0, not only on localhost`;
  const reason = code === 'ABORT_ERR' ? `no answer within ${CONNECT_MS / 1000} s` : firstLineOf(error);
  return `port ${port} can't be reached from the container's host (${reason}): check that host's firewall`;
}

function sessionOf(socket: Socket, received: Readable): ExecSession {
  async function* output(): AsyncIterable<ExecOutput> {
    for await (const bytes of received) yield { stream: 'stdout', bytes };
    // The end of the output would end the session, but the container may still be reading.
    yield { stream: 'stdout', bytes: new Uint8Array(0) };
    await finished(socket);
  }
  return {
    output: output(),
    exitCode: async () => 0,
    async write(bytes) {
      if (!socket.write(bytes)) await waitForStreamDrain(socket);
    },
    endInput: () => void socket.end(),
    resize: () => undefined,
    close: () => void (socket.writable ? socket.resetAndDestroy() : socket.destroy()),
  };
}

/** A session that prints a text and ends. */
export function textSession(text: string): ExecSession {
  async function* output(): AsyncIterable<ExecOutput> {
    yield { stream: 'stdout', bytes: Buffer.from(text) };
  }
  return {
    output: output(),
    exitCode: async () => 0,
    write: async () => undefined,
    endInput: () => undefined,
    resize: () => undefined,
    close: () => undefined,
  };
}
