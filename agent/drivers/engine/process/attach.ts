/** Connects the process of a one-off command to its caller. */
import { type ChildProcess, type ChildProcessByStdio, spawn } from 'node:child_process';
import { once } from 'node:events';
import type { Readable, Writable } from 'node:stream';
import type { ExecOutput, ExecSession } from '../exec.ts';
import { killOnBrokenStdin } from '../input-guard.ts';
import { mergeStdoutStderr } from './exec.ts';
import { processFilePaths } from './state.ts';
import type { SupervisedProcess } from './supervise.ts';

/**
 * Copies to the log and to the agent. Once the agent is gone it copies only to the log, so that the command
 * can go on.
 */
const RELAY = 'tee -a "$0" || exec cat >>"$0"';

export interface StdioPipes {
  /** the three standard streams of the process */
  stdio: ['pipe' | 'ignore', Writable, Writable];
  output: AsyncIterable<ExecOutput>;
  close(): void;
}

async function relayTo(file: string): Promise<ChildProcessByStdio<Writable, Readable, null>> {
  const relay = spawn('/bin/sh', ['-c', RELAY, file], { detached: true, stdio: ['pipe', 'pipe', 'ignore'] });
  await once(relay, 'spawn');
  relay.unref();
  return relay;
}

export async function openStdioPipes(folder: string, hasInput: boolean): Promise<StdioPipes> {
  const files = processFilePaths(folder);
  const [out, err] = await Promise.all([relayTo(files.stdout), relayTo(files.stderr)]);
  return {
    stdio: [hasInput ? 'pipe' : 'ignore', out.stdin, err.stdin],
    output: mergeStdoutStderr({ stdout: out.stdout, stderr: err.stdout }),
    close() {
      out.stdout.destroy();
      err.stdout.destroy();
    },
  };
}

export async function attachToProcess(
  container: SupervisedProcess,
  child: ChildProcess,
  pipes: StdioPipes,
): Promise<ExecSession> {
  const kill = ['kill', '-s', 'KILL', '--', `-${child.pid}`];
  const input = child.stdin && (await killOnBrokenStdin(child.stdin, kill));
  const ended = container.ended.then(input?.release);
  return {
    output: pipes.output,
    exitCode: () => ended.then(() => container.stored.exitCode!),
    write: async (bytes) => input?.write(bytes),
    endInput: () => input?.end(),
    resize: () => undefined,
    close() {
      input?.close();
      pipes.close();
    },
  };
}
