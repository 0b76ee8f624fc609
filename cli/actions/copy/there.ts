/** Inspects, reads and writes files in a task's container through its agent. */
import { posix } from 'node:path';
import type { Duplex } from 'node:stream';
import type { ContainerPathStat, FileCopyRequest } from '../../../protocol/base/contract/api.ts';
import { badRequest } from '../../base/failure.ts';
import type { Sink, Source } from '../../base/io.ts';
import { showTransfer } from '../../base/output/progress.ts';
import { pipeExec } from '../../base/process/exec-session.ts';
import type { Context } from '../../connection/context.ts';
import { isContents, type Target } from './place.ts';

/** longest chain of links to follow, as in Linux */
const MAX_LINKS = 40;

/** Absolute path in a container. Relative paths begin at its root. */
export const containerPath = (text: string): string => posix.resolve('/', text);

export const collectingSink = (): Sink & { text(): string } => {
  const pieces: Uint8Array[] = [];
  return {
    write: (data) => pieces.push(Buffer.from(data)) > 0,
    once: () => undefined,
    text: () => Buffer.concat(pieces).toString().trim(),
  };
};

interface Ends {
  stdin?: Source;
  stdout?: Sink;
  /** the caller shows the progress, and two displays would erase each other's lines */
  hasOwnProgress?: boolean;
}

export const copyInTask = async (context: Context, request: FileCopyRequest, ends: Ends): Promise<void> =>
  streamCopy(context, await context.copy(request), request.target, ends);

/**
 * Copies until the other side has ended. Throws CommandError with the first line of its error; `subject`
 * names what is copied. After a success that line is a note for the user.
 */
export const streamCopy = async (
  context: Context,
  connection: Duplex,
  subject: string,
  ends: Ends,
): Promise<void> => {
  const stderr = collectingSink();
  const io = { ...context.io, stdin: ends.stdin, stdout: ends.stdout ?? collectingSink(), stderr };
  const join = (count?: (size: number) => void) =>
    pipeExec(connection, io, { tty: false, input: ends.stdin !== undefined, checksInput: true, count });
  const code = await (ends.hasOwnProgress ? join() : showTransfer(context.io, subject, join));
  const [why] = stderr.text().split('\n');
  if (code === 0) return why ? context.tell(`note: ${why}`) : undefined;
  throw badRequest(`${subject}: ${why || `the copy exited with code ${code}`}`);
};

export const statInTask = async (
  context: Context,
  target: string,
  path: string,
): Promise<ContainerPathStat | null> => {
  const stdout = collectingSink();
  await copyInTask(context, { target, path, action: 'look' }, { stdout });
  return JSON.parse(stdout.text());
};

/** Finds the target of a copy and follows links to it. */
export const containerTarget = async (context: Context, target: string, text: string): Promise<Target> => {
  let path = containerPath(text);
  let found = await statInTask(context, target, path);
  for (let links = 0; found?.linkTarget && links < MAX_LINKS; links += 1) {
    path = found.linkTarget;
    found = await statInTask(context, target, path);
  }
  return { path, found, mustBeFolder: text.endsWith('/') || isContents(text) };
};
