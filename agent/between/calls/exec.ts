/**
 * The call `exec`: a command in a container of another host. Input and output go at the pace of the slower
 * side.
 */
import { decode, encode } from '../../../protocol/base/wire/codec.ts';
import {
  bytes,
  flag,
  integer,
  list,
  object,
  oneOf,
  optional,
  text,
} from '../../../protocol/base/wire/shape.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import type {
  Engine,
  ExecOptions,
  ExecOutput,
  ExecSession,
  TerminalSize,
} from '../../drivers/engine/engine.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';
import { acceptCall, beginCall, type CalledHost, refuseCall } from './opening.ts';

export const ttySizeShape = object({ columns: integer(0, 65_535), rows: integer(0, 65_535) });
const execRequest = object({
  container: text(300),
  command: list(text(100_000), 10_000),
  env: list(text(100_000), 10_000),
  workingDir: optional(text(4_096)),
  user: optional(text(300)),
  tty: flag,
  input: flag,
  size: optional(ttySizeShape),
});

const PIECE_BYTES = 64 * 1024;
const fromCaller = object({ input: optional(bytes(0, 2 * PIECE_BYTES)), size: optional(ttySizeShape) });
const toCaller = object({
  stream: optional(oneOf('stdout', 'stderr')),
  bytes: optional(bytes(0, 1024 * 1024)),
  exit: optional(integer(-0x80000000, 0x7fffffff)),
  failed: optional(text(2_000)),
});

export function serveExec(engine: Engine, request: unknown, stream: CallStream): Promise<void> {
  const { container, ...options } = execRequest(request, 'request');
  return serveExecSession(() => engine.exec(container, options), stream);
}

/** Connects a caller on another host to a session on this host, such as a command in a container. */
export async function serveExecSession(begin: () => Promise<ExecSession>, stream: CallStream): Promise<void> {
  let session: ExecSession;
  try {
    session = await begin();
  } catch (error) {
    return refuseCall(stream, 'NOT_RUNNING', firstLineOf(error));
  }
  // The caller may have left while the session began. A copy that stayed open would block its volume until
  // the agent restarts.
  if (stream.closed.aborted) return session.close();
  stream.closed.addEventListener('abort', () => session.close(), { once: true });
  await acceptCall(stream);
  void takeInput(stream, session);
  await giveOutput(stream, session);
}

/**
 * Passes the caller's input to the session. The caller ends its half of the stream with the input; `closed`
 * tells when the caller is gone.
 */
async function takeInput(stream: CallStream, session: ExecSession): Promise<void> {
  try {
    for (let message = await stream.read(); message; message = await stream.read()) {
      const told = fromCaller(decode(message), 'input');
      if (told.size) session.resize(told.size);
      if (told.input) await session.write(told.input);
    }
    session.endInput();
  } catch {
    session.close();
  }
}

async function giveOutput(stream: CallStream, session: ExecSession): Promise<void> {
  try {
    for await (const { stream: name, bytes: output } of session.output) {
      await stream.write(encode({ stream: name, bytes: output }));
    }
    await stream.write(encode({ exit: await session.exitCode() }));
  } catch (error) {
    if (!stream.closed.aborted) await stream.write(encode({ failed: firstLineOf(error) }));
  }
  await stream.end();
}

/** Throws CallRefused when the command cannot start there. */
export const remoteExec = (
  stream: CallStream,
  container: string,
  options: ExecOptions,
  peer: CalledHost,
): Promise<ExecSession> => remoteExecSession(stream, 'exec', { container, ...options }, peer);

/** The caller's side of `serveExecSession`, for the call of this name. */
export async function remoteExecSession(
  stream: CallStream,
  call: string,
  request: object,
  peer: CalledHost,
): Promise<ExecSession> {
  await beginCall(stream, call, request, peer);
  return sessionOverStream(stream, peer);
}

/** The other host has said that the session failed, unlike a connection that breaks. */
export class PeerSessionError extends Error {}

/** The session of a call that the other host has accepted. */
export function sessionOverStream(stream: CallStream, peer: CalledHost): ExecSession {
  let exit: number | undefined;
  // Ignore errors of input that is sent while the command ends: nothing would read it.
  const send = (message: { input?: Uint8Array; size?: TerminalSize }): Promise<void> =>
    stream.write(encode(message)).catch(() => undefined);

  async function* output(): AsyncIterable<ExecOutput> {
    for (let message = await stream.read(); message; message = await stream.read()) {
      const told = toCaller(decode(message), 'output');
      if (told.failed !== undefined) throw new PeerSessionError(told.failed);
      if (told.exit !== undefined) exit = told.exit;
      if (told.stream && told.bytes) yield { stream: told.stream, bytes: told.bytes };
    }
  }

  return {
    output: output(),
    async exitCode() {
      await stream.end();
      if (exit !== undefined) return exit;
      throw new Error(`${peer.name} closed the connection without an exit code`);
    },
    async write(input) {
      for (let at = 0; at < input.length; at += PIECE_BYTES)
        await send({ input: input.subarray(at, at + PIECE_BYTES) });
    },
    endInput: () => void stream.end(),
    resize: (wanted) => void send({ size: wanted }),
    close: () => stream.abort('the caller is gone'),
  };
}
