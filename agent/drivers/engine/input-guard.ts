/**
 * Keeps a command from mistaking interrupted input for complete input. The socket closes when the agent dies,
 * which looks like the end of the input. So a shell keeps the socket open too, and kills the command before
 * closing it (rule D13). In a container that shell ends with the agent, so an agent that exits also kills the
 * command itself.
 */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import type { Writable } from 'node:stream';
import { waitForStreamDrain } from './writing.ts';

const KILL_MS = 5_000;

/** the command lines that kill the commands whose shells still wait */
const unfinished = new Set<string[]>();

process.on('exit', () => {
  for (const [program = '', ...words] of unfinished)
    spawnSync(program, words, { stdio: 'ignore', timeout: KILL_MS });
});

export interface GuardedStdin {
  write(bytes: Uint8Array): Promise<void>;
  /** The input is complete. */
  end(): void;
  /** Kills the command, unless it was released. */
  close(): void;
  /** The command has ended. */
  release(): void;
}

/**
 * `kill`: the command line that kills the command. It runs when the shell's own input closes without a line.
 */
export async function killOnBrokenStdin(socket: Writable, kill: string[]): Promise<GuardedStdin> {
  // A command may stop reading its input. What is written afterwards is dropped.
  socket.on('error', () => undefined);
  // The socket of a command that has already ended has no descriptor.
  const descriptor: number | 'ignore' = Object(socket)._handle?.fd ?? 'ignore';
  const shell = spawn('/bin/sh', ['-c', 'read -r line || "$@"', 'sh', ...kill], {
    detached: true,
    cwd: '/',
    stdio: ['pipe', 'ignore', 'ignore', descriptor],
  });
  await once(shell, 'spawn');
  shell.unref();
  unfinished.add(kill);
  shell.once('exit', () => unfinished.delete(kill));
  const orders = shell.stdin!.on('error', () => undefined);
  const letGo = (line: string): void => {
    if (orders.writable) orders.end(line);
    socket.destroy();
  };
  return {
    async write(bytes) {
      if (socket.writable && !socket.write(bytes)) await waitForStreamDrain(socket);
    },
    end: () => void socket.end(),
    close: () => letGo(''),
    release() {
      unfinished.delete(kill);
      letGo('\n');
    },
  };
}
