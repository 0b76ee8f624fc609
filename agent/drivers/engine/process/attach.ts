/** Connects the process of a one-off command to its caller. */
import { type ChildProcess, type ChildProcessByStdio, spawn } from 'node:child_process';
import { once } from 'node:events';
import type { Readable, Writable } from 'node:stream';
import type { ExecOutput, ExecSession } from '../exec.ts';
import { guardInput } from '../input-guard.ts';
import { bothOf } from './exec.ts';
import { filesOf } from './state.ts';
import type { Supervised } from './supervise.ts';

/** Copies to the log and to the agent. Once the agent is gone it copies only to the log, so that the command can go on. */
const RELAY = 'tee -a "$0" || exec cat >>"$0"';

export interface Pipes {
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

export async function openPipes(folder: string, hasInput: boolean): Promise<Pipes> {
  const files = filesOf(folder);
  const [out, err] = await Promise.all([relayTo(files.stdout), relayTo(files.stderr)]);
  return {
    stdio: [hasInput ? 'pipe' : 'ignore', out.stdin, err.stdin],
    output: bothOf({ stdout: out.stdout, stderr: err.stdout }),
    close() {
      out.stdout.destroy();
      err.stdout.destroy();
    },
  };
}

export async function sessionOf(
  container: Supervised,
  child: ChildProcess,
  pipes: Pipes,
): Promise<ExecSession> {
  const kill = ['kill', '-s', 'KILL', '--', `-${child.pid}`];
  const input = child.stdin && (await guardInput(child.stdin, kill));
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
