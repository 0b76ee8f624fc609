/**
 * Starts the container of a one-off command with its caller attached, so that input and output pass as exact
 * bytes.
 */
import type { Duplex } from 'node:stream';
import { json } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import type { ContainerPlan } from '../../../../protocol/base/engine.ts';
import { withTimeout } from '../../../base/waiting.ts';
import type { AttachedClient } from '../callers.ts';
import type { ExecSession, TerminalSize } from '../exec.ts';
import { killOnBrokenStdin } from '../input-guard.ts';
import type { EngineTiming } from '../timing.ts';
import { type DockerApi, type DockerTarget, getField } from './connection.ts';
import { asStdout } from './exec.ts';
import { demuxStream, STREAM_CUT_ERROR } from './frames.ts';
import { bufferContainerOutput } from './read-ahead.ts';

const KILL = fileURLToPath(new URL('./kill.ts', import.meta.url));
/** Docker's default begins with Ctrl-P, which consoles use for their history. */
const DETACH_KEYS = 'ctrl-@,ctrl-^,ctrl-_,ctrl-@';

interface Parts {
  connection: DockerApi;
  target: DockerTarget;
  timing: EngineTiming;
}

/**
 * Adds to the body of Docker's create call. Engines before 23.0 ignore `ConsoleSize`, and get the size after
 * the start.
 */
export const withAttachOptions = (
  body: Record<string, unknown>,
  { size }: AttachedClient,
): Record<string, unknown> => ({
  ...body,
  StdinOnce: true,
  HostConfig: { ...Object(body['HostConfig']), ConsoleSize: size && [size.rows, size.columns] },
});

/** Attaches to a created container, and then runs `start`. */
export async function startAttached(
  { connection, target, timing }: Parts,
  { id, plan, caller }: { id: string; plan: ContainerPlan; caller: AttachedClient },
  start: () => Promise<void>,
): Promise<ExecSession> {
  const { Tty, OpenStdin } = plan.options;
  const over = new AbortController();
  const post = (action: string, query: Record<string, string>) =>
    ({ method: 'POST', path: `/containers/${id}/${action}`, query }) as const;

  async function attach(streams: Record<string, string>): Promise<Duplex> {
    const request = post('attach', { stream: '1', detachKeys: DETACH_KEYS, ...streams });
    const socket = await connection.hijack('attach to the command', timing.startMs, request);
    over.signal.addEventListener('abort', () => socket.destroy());
    return socket;
  }

  async function isRunning(): Promise<boolean> {
    const shown = await connection.call('show the command', timing.callMs, {
      path: `/containers/${id}/json`,
    });
    return getField(getField(shown, 'State'), 'Running') === true;
  }

  /** If this fails, the command goes on with the wrong size. */
  function resize({ rows, columns }: TerminalSize): void {
    const request = post('resize', { h: String(rows), w: String(columns) });
    connection.call('resize the terminal', timing.callMs, request).catch(() => undefined);
  }

  try {
    const output = bufferContainerOutput(await attach({ stdout: '1', stderr: '1' }), isRunning);
    // Input has its own connection. Otherwise a write to a command that has ended would cut off the rest of
    // its output.
    const kill = [process.execPath, KILL, JSON.stringify(target), id];
    const input = OpenStdin ? await killOnBrokenStdin(await attach({ stdin: '1' }), kill) : null;
    over.signal.addEventListener('abort', () => {
      input?.close();
      output.destroy();
    });
    const waiting = post('wait', { condition: 'next-exit' });
    const exit = json(await connection.open('wait for the command', timing.callMs, over.signal, waiting));
    exit.then(input?.release, () => undefined);
    await start();
    if (caller.size) resize(caller.size);
    return {
      output: Tty ? asStdout(output) : demuxStream(output),
      // If the container still runs after its output has ended, the stream was interrupted.
      exitCode: async () =>
        Number(
          getField(await withTimeout(exit, timing.busyMs, () => new Error(STREAM_CUT_ERROR)), 'StatusCode'),
        ),
      write: async (bytes) => input?.write(bytes),
      endInput: () => input?.end(),
      resize,
      close: () => over.abort(),
    };
  } catch (error) {
    over.abort();
    throw error;
  }
}
