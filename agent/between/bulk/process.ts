/** Starts and ends the child process of a channel. */

import { type ChildProcess, fork } from 'node:child_process';
import type { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { resetOomScore } from '../../base/system/oom.ts';
import { createRpcEndpoint, type RpcMessage, type RpcProxy } from './remote.ts';
import type { TlsPsk } from './tls.ts';

/** The child's file descriptors of the link and of a client's socket. */
export const PEER_SOCKET_FD = 4;
export const CLIENT_SOCKET_FD = 5;

/** The first message to a child. Without a `secret` the link does not leave this machine. */
export interface BulkChildInit {
  secret?: TlsPsk | undefined;
}

export interface BulkChild<T> {
  remote: RpcProxy<T>;
  /** the agent's end of the link, if the child was given none */
  socket: Socket;
  /** Ends the child. Its calls reject with this line. */
  end(why: string): void;
  /** resolves when the child and its process group are gone; never rejects */
  ended: Promise<void>;
}

/** Time for a child to exit by itself, and then for its process group to die. */
const EXIT_MS = 5_000;
const GROUP_MS = 1_000;
const LOOK_MS = 10;
/** in characters; enough for an error with its stack trace */
const MAX_SAID = 8_000;

interface Ends extends BulkChildInit {
  /** the link, which the child takes over; absent: a new socket pair */
  socket?: Socket;
  /** a socket that the child shares with the agent; the agent stops reading it */
  client?: Socket | undefined;
}

/**
 * `agent`: the methods that the child may call, or a promise of them. Throws if no process can be started.
 */
export function startBulkChild<T>(
  program: URL,
  agent: object,
  { socket, secret, client }: Ends = {},
): BulkChild<T> {
  const child = fork(program, {
    execArgv: [],
    cwd: '/',
    detached: true,
    serialization: 'advanced',
    stdio: ['ignore', 'ignore', 'pipe', 'ipc', socket ?? 'pipe', client ?? 'ignore'],
  }).on('error', () => undefined);
  socket?.destroy();
  const { pid } = resetOomScore(child);
  if (pid === undefined)
    throw new Error("cannot start a process for the copy: check the agent's resource limits");
  const send = (message: RpcMessage | BulkChildInit): void => void child.send(message, () => undefined);
  const calls = createRpcEndpoint<T>(send, Promise.resolve(agent));
  child.on('message', calls.receive);
  send({ secret });
  const exit = exitOf(child);
  return {
    remote: calls.remote,
    socket: child.stdio[PEER_SOCKET_FD] as Socket,
    end(why) {
      calls.end(why);
      if (child.connected) child.disconnect();
      const timer = setTimeout(() => child.kill('SIGKILL'), EXIT_MS);
      void exit.then(() => clearTimeout(timer));
    },
    ended: exit.then(async (why) => {
      await endGroup(pid);
      calls.end(why());
    }),
  };
}

/** After a crash, Node prints the error, then its stack trace, and last its own version. */
function reasonIn(said: string): string | undefined {
  const lines = said.trim().split('\n');
  const last = lines.at(-1);
  return last?.startsWith('Node.js v') ? lines.findLast((line) => /^\[?\w*Error\b/.test(line)) : last;
}

/**
 * Resolves at the exit, to a function that tells its reason. The child's last words may arrive a moment
 * later.
 */
function exitOf(child: ChildProcess): Promise<() => string> {
  let said = '';
  child.stderr?.on('data', (text) => {
    said = (said + text).slice(-MAX_SAID);
  });
  return new Promise((resolve) =>
    child.once('exit', (code, signal) =>
      resolve(
        () =>
          (code && reasonIn(said)) ||
          `the copy process exited ${signal ? `on ${signal}` : `with code ${code}`}`,
      ),
    ),
  );
}

/**
 * Kills what the child has started, such as `tar`. A zombie that nobody reaps stays in the group, so the wait
 * has a limit.
 */
async function endGroup(pid: number): Promise<void> {
  for (let waitedMs = 0; waitedMs < GROUP_MS; waitedMs += LOOK_MS) {
    const isLeft = killGroup(pid);
    await sleep(isLeft ? LOOK_MS : 0);
    if (!isLeft) return;
  }
}

const killGroup = (pid: number): boolean => tryOr(false, () => process.kill(-pid, 'SIGKILL'));
