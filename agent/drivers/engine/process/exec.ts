import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import type { Readable } from 'node:stream';
import { convertProcessSignalToExitCode } from 'node:util';
import { RESET_OOM_SCORE_SH } from '../../../base/system/oom.ts';
import type { ExecOptions, ExecOutput, ExecSession } from '../exec.ts';
import { waitForStreamDrain } from '../writing.ts';
import { signalProcessGroup } from './group.ts';
import { parseUidGid } from './spawn.ts';
import type { SupervisedProcess } from './supervise.ts';

export const NO_TTY_ERROR =
  'the process engine has no terminals: omit -t (containers of a Docker engine have them)';

/**
 * Looks the command up in its own PATH. Like a shell it ends with 127 if there is none, and with 126 if it is
 * no program.
 */
const BEGIN = ['-c', `${RESET_OOM_SCORE_SH}; exec "$@"`, 'sh'];

/**
 * Runs a command with the environment, folder and user of a container's process. The command and its children
 * are killed when that process ends or the caller closes the session. Throws one line if it cannot start.
 */
export async function processEngineExec(
  container: SupervisedProcess,
  options: ExecOptions,
): Promise<ExecSession> {
  const { stored, ended, observed } = container;
  if (options.tty) throw new Error(NO_TTY_ERROR);
  if (observed().state !== 'running') throw new Error(`${stored.name} is not running`);
  const { uid = stored.uid, gid = stored.gid } = parseUidGid(options.user);
  const child = spawn('/bin/sh', [...BEGIN, ...options.command], {
    cwd: options.workingDir ?? stored.workingDir,
    env: { ...stored.env, ...environment(options.env) },
    detached: true,
    ...(uid === undefined ? {} : { uid }),
    ...(gid === undefined ? {} : { gid }),
  });
  await begun(child, options);
  const kill = (): void => {
    if (child.pid !== undefined && child.exitCode === null) signalProcessGroup(child.pid, 'SIGKILL');
  };
  void ended.then(kill);
  return sessionOf(child, options, kill);
}

function environment(entries: string[]): Record<string, string> {
  return Object.fromEntries(
    entries.map((entry) => {
      const at = entry.indexOf('=');
      return [entry.slice(0, at), entry.slice(at + 1)];
    }),
  );
}

function begun(child: ChildProcessWithoutNullStreams, { workingDir }: ExecOptions): Promise<void> {
  return new Promise((resolve, reject) => {
    child.once('spawn', resolve);
    child.once('error', (error) => {
      const where = workingDir === undefined ? '' : ` in ${workingDir}`;
      reject(new Error(`cannot start the command${where}: ${error.message}`));
    });
  });
}

function sessionOf(
  child: ChildProcessWithoutNullStreams,
  options: ExecOptions,
  kill: () => void,
): ExecSession {
  const exited = new Promise<number>((resolve) => {
    child.once('exit', (code, signal) =>
      resolve(code ?? convertProcessSignalToExitCode(signal ?? 'SIGKILL')),
    );
  });
  // A command may stop reading its input. What is written afterwards is dropped.
  child.stdin.on('error', () => undefined);
  if (!options.input) child.stdin.end();
  return {
    output: mergeStdoutStderr(child),
    exitCode: () => exited,
    write: async (bytes) => {
      if (child.stdin.writable && !child.stdin.write(bytes)) await waitForStreamDrain(child.stdin);
    },
    endInput: () => void child.stdin.end(),
    resize: () => undefined,
    close: () => {
      kill();
      child.stdout.destroy();
      child.stderr.destroy();
    },
  };
}

/**
 * Merges stdout and stderr. Reading begins at once, since Node drops the unread output of a process that has
 * exited. Each stream is read again only after its last chunk was consumed.
 */
export function mergeStdoutStderr({
  stdout,
  stderr,
}: Record<ExecOutput['stream'], Readable>): AsyncIterable<ExecOutput> {
  const sources = [reading('stdout', stdout), reading('stderr', stderr)];
  return merged(new Map(sources.map((source) => [source, source.next()])));
}

async function* merged(waiting: Map<Source, ReturnType<Source['next']>>): AsyncIterable<ExecOutput> {
  while (waiting.size > 0) {
    const { source, piece } = await Promise.race(waiting.values());
    if (piece === null) waiting.delete(source);
    else {
      yield piece;
      waiting.set(source, source.next());
    }
  }
}

interface Source {
  next(): Promise<{ source: Source; piece: ExecOutput | null }>;
}

function reading(name: ExecOutput['stream'], stream: Readable): Source {
  const chunks = stream.iterator();
  const source: Source = {
    async next() {
      const { value, done } = await chunks.next();
      return { source, piece: done ? null : { stream: name, bytes: value } };
    },
  };
  return source;
}
