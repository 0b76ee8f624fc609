import type { Duplex } from 'node:stream';
import { delay } from '../../../base/waiting.ts';
import type { ExecOptions, ExecOutput, ExecSession, TerminalSize } from '../exec.ts';
import type { EngineTiming } from '../timing.ts';
import { waitForStreamDrain } from '../writing.ts';
import { type DockerApi, DockerFailed } from './connection.ts';
import { demuxStream } from './frames.ts';
import type { DockerFreezer } from './freezes.ts';
import type { DockerObserver } from './observe.ts';

/** Docker knows the exit code only a moment after the output has ended, so poll up to this many times. */
const CODE_LOOKS = 40;
const CODE_PAUSE_MS = 50;
/**
 * The terminal accepts its size only a moment after the command has started, so try up to this many times.
 */
const SIZE_TRIES = 10;
const SIZE_PAUSE_MS = 20;

interface Parts {
  connection: DockerApi;
  observer: DockerObserver;
  timing: EngineTiming;
  freezes: Pick<DockerFreezer, 'beforeExec'>;
}

/** Runs a command in one of our containers. Rejects with one line if it cannot start. */
export async function dockerExec(
  { connection, observer, timing, freezes }: Parts,
  name: string,
  options: ExecOptions,
): Promise<ExecSession> {
  await freezes.beforeExec();
  const { id, state } = await observer.ours(name);
  if (state !== 'running') throw new DockerFailed(`container ${name} is not running`, 409);
  const exec = await connection.call<{ id: string }>('prepare the command', timing.callMs, (docker) =>
    docker.getContainer(id).exec(optionsOf(options)),
  );
  const socket = await connection.hijack('start the command', timing.startMs, (docker) =>
    docker.getExec(exec.id).start({ Detach: false, Tty: options.tty }),
  );
  const session = sessionOf(connection, exec.id, socket, options, timing);
  if (options.size) session.resize(options.size);
  return session;
}

const optionsOf = (options: ExecOptions): Record<string, unknown> => ({
  Cmd: options.command,
  Env: options.env,
  Tty: options.tty,
  AttachStdin: options.input,
  AttachStdout: true,
  AttachStderr: true,
  User: options.user,
  WorkingDir: options.workingDir,
  // Engines before 23.0 ignore this field. They get the size a moment after the command has started.
  ...(options.tty && options.size ? { ConsoleSize: [options.size.rows, options.size.columns] } : {}),
});

function sessionOf(
  connection: DockerApi,
  execId: string,
  socket: Duplex,
  options: ExecOptions,
  timing: EngineTiming,
): ExecSession {
  let resized = Promise.resolve();
  // A broken connection already fails the output below. A later error, when nothing reads the output, must
  // not end the agent.
  socket.on('error', () => undefined);
  let code: number | null = null;
  const output = explainExecFailure(
    options.tty ? asStdout(socket) : demuxStream(socket),
    options.tty,
    (found) => {
      code = found;
    },
  );
  return {
    output,
    exitCode: async () => code ?? exitCode(connection, execId, timing.callMs),
    write: async (bytes) => {
      if (socket.writable && !socket.write(bytes)) await waitForStreamDrain(socket);
    },
    endInput: () => void socket.end(),
    resize: (size) => {
      // Sizes are set in order, or a late retry of one would undo the next.
      resized = resized.then(() => resize(connection, execId, size, timing.callMs));
    },
    close: () => void socket.destroy(),
  };
}

export async function* asStdout(socket: AsyncIterable<Buffer>): AsyncIterable<ExecOutput> {
  for await (const bytes of socket) yield { stream: 'stdout', bytes };
}

interface Ended {
  Running: boolean;
  ExitCode: number | null;
}

async function exitCode(connection: DockerApi, execId: string, callMs: number): Promise<number> {
  for (let look = 0; look < CODE_LOOKS; look += 1) {
    if (look > 0) await delay(CODE_PAUSE_MS);
    const { Running, ExitCode } = await connection.call<Ended>('report the exit code', callMs, (docker) =>
      docker.getExec(execId).inspect(),
    );
    if (!Running && ExitCode !== null) return ExitCode;
  }
  throw new DockerFailed(
    "the command's output has ended, but Docker reports that the command is still running",
  );
}

/** Sets the size of the terminal. If that fails, the command goes on with the wrong size. */
async function resize(
  connection: DockerApi,
  execId: string,
  { columns, rows }: TerminalSize,
  callMs: number,
): Promise<void> {
  for (let attempt = 1; attempt <= SIZE_TRIES; attempt += 1) {
    const done = await connection
      .call('resize the terminal', callMs, (docker) => docker.getExec(execId).resize({ h: rows, w: columns }))
      .then(
        () => true,
        () => false,
      );
    if (done) return;
    await delay(SIZE_PAUSE_MS * attempt);
  }
}

/** The exit code of a shell for "command not found". Docker reports this code only from version 23.0 on. */
const NOT_FOUND = 127;

const PREFIX = 'OCI runtime exec failed: ';
const RUNTIME_WORDS = /^OCI runtime exec failed: (?:exec failed: )?(?:unable to start container process: )?/;

/**
 * If a command cannot start, its only output is the runtime's error text. This function replaces that text by
 * a plain sentence, and passes the matching exit code to `found`.
 */
async function* explainExecFailure(
  output: AsyncIterable<ExecOutput>,
  isTerminal: boolean,
  found: (code: number) => void,
): AsyncIterable<ExecOutput> {
  let isFirst = true;
  for await (const piece of output) {
    const text = isFirst ? Buffer.from(piece.bytes).toString('utf8') : '';
    isFirst = false;
    if (!text.startsWith(PREFIX)) {
      yield piece;
      continue;
    }
    const reason = text
      .trim()
      .replace(RUNTIME_WORDS, '')
      .replace(/: unknown$/, '');
    const missing = /^exec: "(.*)": (?:executable file not found|stat .* no such file)/.exec(reason)?.[1];
    if (missing !== undefined) found(NOT_FOUND);
    const line = missing === undefined ? `cannot run it: ${reason}` : `${missing}: there is no such command`;
    yield {
      stream: isTerminal ? 'stdout' : 'stderr',
      bytes: Buffer.from(`${line}${isTerminal ? '\r' : ''}\n`),
    };
  }
}
