/** Connects this process's input and output to a command in a task until the command ends. */

import type { Duplex } from 'node:stream';
import { setImmediate as afterPoll } from 'node:timers/promises';
import {
  EXEC_FRAME,
  execFrame,
  execFrameReader,
  readExitFrame,
  resizeFrame,
} from '../../../protocol/base/formats/exec-frames.ts';
import { badRequest, CommandError, messageOf, unreachable } from '../failure.ts';
import { type Io, type Sink, type Source, writeTo } from '../io.ts';
import { sanitizingFilter } from '../output/harmless.ts';
import { enterRawMode } from './raw-mode.ts';

export interface ExecMode {
  tty: boolean;
  input: boolean;
  /**
   * the other side notices by itself if the input is cut off, as with a tar, and cleans up before it answers
   */
  checksInput?: boolean;
  /** gets the size of each piece of input and output */
  count?(size: number): void;
}

/** Returns the command's exit code. Throws CommandError when the connection to it is lost. */
export const pipeExec = async (connection: Duplex, io: Io, mode: ExecMode): Promise<number> => {
  const { tty, input } = mode;
  const source = input ? io.stdin : undefined;
  const leaveRawMode = tty && source?.isTTY ? enterRawMode(source) : undefined;
  const leaveSize = tty ? followSize(io.stdout, connection) : undefined;
  // `takeOutput` reports a broken connection; an unhandled event would end the process.
  connection.on('error', () => {});
  try {
    if (source) void sendInput(source, connection, mode);
    return await takeOutput(connection, io, mode);
  } finally {
    leaveSize?.();
    leaveRawMode?.();
    connection.destroy();
    // An open input would keep the process alive.
    source?.destroy();
  }
};

const followSize = (screen: Sink, connection: Duplex): (() => void) => {
  const tell = (): void => {
    if (screen.columns && screen.rows) connection.write(resizeFrame(screen.columns, screen.rows));
  };
  screen.on?.('resize', tell);
  return () => screen.off?.('resize', tell);
};

const PIECE_BYTES = 64 * 1024;

const piecesOf = (data: Buffer): Buffer[] =>
  Array.from({ length: Math.ceil(data.length / PIECE_BYTES) }, (_, at) =>
    data.subarray(at * PIECE_BYTES, (at + 1) * PIECE_BYTES),
  );

const sendInput = async (
  source: Source,
  connection: Duplex,
  { checksInput, count }: ExecMode,
): Promise<void> => {
  try {
    for await (const chunk of source) {
      for (const piece of piecesOf(Buffer.from(chunk))) {
        if (connection.destroyed) return;
        count?.(piece.length);
        const frame = execFrame(EXEC_FRAME.input, piece);
        if (!connection.write(frame)) await new Promise((resolve) => connection.once('drain', resolve));
      }
    }
    // Ctrl-C also ends the program that writes the input. Let a signal from the same poll close the
    // connection first.
    await afterPoll();
    if (!connection.destroyed) connection.write(execFrame(EXEC_FRAME.endInput));
  } catch (error) {
    if (connection.destroyed) return;
    // Do not signal the end of input unless the other side checks it: a command would take partial input for
    // all of it.
    if (checksInput) connection.write(execFrame(EXEC_FRAME.endInput));
    else connection.destroy(badRequest(`the input could not be read: ${messageOf(error)}`));
  }
};

/** A command's output may control the terminal only if the command was given a TTY. */
const writerTo = (sink: Sink, tty: boolean) => {
  const filter = sink.isTTY && !tty ? sanitizingFilter() : undefined;
  return (bytes: Uint8Array) => writeTo(sink, filter?.(bytes) ?? bytes);
};

const takeOutput = async (connection: Duplex, io: Io, { tty, count }: ExecMode): Promise<number> => {
  const [stdout, stderr] = [writerTo(io.stdout, tty), writerTo(io.stderr, tty)];
  const read = execFrameReader();
  try {
    for await (const chunk of connection) {
      for (const frame of read(chunk)) {
        if (frame.type === EXEC_FRAME.exit) return readExitFrame(frame);
        count?.(frame.payload.length);
        if (frame.type === EXEC_FRAME.stdout) await stdout(frame.payload);
        else if (frame.type === EXEC_FRAME.stderr) await stderr(frame.payload);
        else if (frame.type === EXEC_FRAME.error) throw unreachable(new TextDecoder().decode(frame.payload));
      }
    }
  } catch (error) {
    if (error instanceof CommandError) throw error;
    throw unreachable(`the connection to the agent was interrupted: ${messageOf(error)}`);
  }
  throw unreachable('the agent closed the connection before the command exited; it may still be running');
};
