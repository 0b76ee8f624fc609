/**
 * Connects a client to a command or file copy in a task's container, on any host. The upgraded connection
 * carries frames both ways (protocol/base/formats/exec-frames.ts) until the exit code.
 */
import type { Socket } from 'node:net';
import {
  EXEC_FRAME,
  EXEC_PROTOCOL,
  execFrame,
  execFrameHeader,
  execFrameReader,
  exitFrame,
  readResizeFrame,
} from '../../../protocol/base/formats/exec-frames.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import { ApiError } from '../../base/api-error.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import type { AskContext } from '../../between/calls/ask-hosts.ts';
import { type CalledHost, CallRefused } from '../../between/calls/opening.ts';
import {
  calledHostOf,
  isHostExpectedUp,
  openCallTo,
  type PeerCallContext,
} from '../../between/calls/reach.ts';
import type { Engine, ExecSession } from '../../drivers/engine/engine.ts';
import { waitForStreamDrain } from '../../drivers/engine/writing.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';
import { findRunningContainer } from '../../features/gather/containers.ts';
import { orFail } from '../../features/inputs/or-fail.ts';
import { type ApiRequest, memberOf, readState } from '../requests/handler.ts';

export type SessionContext = AskContext & { engine: Engine };

/** Starts the session, by this host's engine or by another agent. */
export interface SessionStarters {
  here(engine: Engine, container: string): Promise<ExecSession>;
  there(stream: CallStream, container: string, peer: CalledHost): Promise<ExecSession>;
}

/** Starts a session in the container that `target` names (see `findRunningContainer`). Throws ApiError. */
export async function beginTaskSession(
  request: ApiRequest<SessionContext>,
  target: string,
  beginning: SessionStarters,
): Promise<ExecSession> {
  const member = memberOf(request);
  const found = orFail(readState(request, (state) => findRunningContainer(state, target)));
  const { hostId, host, task, container } = found;
  if (hostId !== member.identity.host)
    return beginRemoteSession(
      member,
      { hostId, host, subject: task, where: `where ${task} runs` },
      (stream, peer) => beginning.there(stream, container, peer),
    );
  return beginning.here(member.engine, container).catch((error) => {
    throw new ApiError('NOT_RUNNING', `${task}: ${firstLineOf(error)}`);
  });
}

/** The host of a task or volume, with the words that error messages use for it. */
interface Place {
  hostId: HostId;
  host: string;
  subject: string;
  /** such as "where web.1 runs" */
  where: string;
}

/**
 * A listing can go on without a busy host, but a session cannot. So it waits longer for a linked host that is
 * not known to be down.
 */
const BUSY_HOST_MS = 10_000;

/** Starts a session on another host. Throws ApiError. */
export async function beginRemoteSession<Session = ExecSession>(
  member: PeerCallContext,
  { hostId, host, subject, where }: Place,
  begin: (stream: CallStream, peer: CalledHost) => Promise<Session>,
): Promise<Session> {
  const over = new AbortController();
  const ms = isHostExpectedUp(member, hostId) ? BUSY_HOST_MS : undefined;
  const stream = await openCallTo(member, hostId, over.signal, ms).catch((error) => {
    throw new ApiError('UNREACHABLE', `${host}, ${where}, cannot be reached: ${firstLineOf(error)}`);
  });
  try {
    return await begin(stream, calledHostOf(member, hostId));
  } catch (error) {
    stream.abort('not begun');
    if (error instanceof CallRefused)
      throw new ApiError(error.code, `${subject} on ${host}: ${error.message}`);
    throw new ApiError('UNREACHABLE', `lost the connection to ${host}, ${where}: ${firstLineOf(error)}`);
  }
}

/** Upgrades the connection and carries the session both ways. `rest`: bytes that came after the request. */
export async function pipeSession(
  socket: Socket,
  session: ExecSession,
  rest: Uint8Array,
  lost: (why: string) => string,
): Promise<void> {
  socket.write(`HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: ${EXEC_PROTOCOL}\r\n\r\n`);
  session.carryOutput?.(socket);
  void takeInput(socket, session, rest);
  await giveOutput(socket, session, lost);
}

/**
 * Passes the client's input to the session. The end of input has its own frame, since a closed connection
 * means that the client is gone.
 */
async function takeInput(socket: Socket, session: ExecSession, rest: Uint8Array): Promise<void> {
  const read = execFrameReader();
  const take = async (chunk: Uint8Array): Promise<void> => {
    for (const frame of read(chunk)) {
      const size = frame.type === EXEC_FRAME.resize ? readResizeFrame(frame) : null;
      if (size) session.resize(size);
      else if (frame.type === EXEC_FRAME.input) await session.write(frame.payload);
      else if (frame.type === EXEC_FRAME.endInput) session.endInput();
    }
  };
  try {
    if (session.carryInput) await session.carryInput(socket, rest).then(session.endInput);
    else await take(rest);
    for await (const chunk of socket) await take(chunk);
  } catch {
    // A broken connection or invalid frames: treat the client as gone.
  }
  session.close();
  // A socket that nobody reads would never close.
  socket.resume();
}

async function giveOutput(
  socket: Socket,
  session: ExecSession,
  lost: (why: string) => string,
): Promise<void> {
  const give = async (frame: Uint8Array): Promise<void> => {
    if (!socket.write(frame)) await waitForStreamDrain(socket);
  };
  try {
    for await (const { stream, bytes } of session.output) {
      // Copying the bytes into a frame would double the garbage, whose collection is a large part of the
      // cost.
      socket.cork();
      socket.write(execFrameHeader(EXEC_FRAME[stream], bytes));
      const given = give(bytes);
      socket.uncork();
      await given;
    }
    await give(exitFrame(await session.exitCode()));
  } catch (error) {
    if (!socket.destroyed) {
      await give(execFrame(EXEC_FRAME.error, Buffer.from(lost(firstLineOf(error)))));
    }
  }
  socket.end();
}
