/** `shoal __connect`: connects input and output to the agent's socket. `shoal -H` runs it by ssh on the other machine. */
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { pipeline } from 'node:stream/promises';
import { badRequest, unreachable } from '../base/failure.ts';
import { connectionFault } from '../connection/client/client.ts';
import type { Context } from '../connection/context.ts';
import { CONNECT, JOINED } from '../connection/ssh/connection.ts';
import type { CommandModule } from './command.ts';

/** Tells the agent which key sshd has checked, before any byte of the client. */
async function greet(socket: Socket, key: string): Promise<void> {
  socket.write(`POST /${key} HTTP/1.1\r\nHost: shoal\r\n\r\n`);
  let answer = '';
  for await (const chunk of socket.iterator({ destroyOnReturn: false })) {
    answer += chunk;
    if (answer.endsWith('\r\n\r\n')) return;
  }
  throw unreachable('this SSH key has too many open connections: close some log streams or shells');
}

/** `key`: set by `authorized_keys` of the account for users, whose clients cannot choose the command. */
const join = async ({ socket: path, io }: Context, key: string | undefined): Promise<number | undefined> => {
  const asked = key === undefined ? CONNECT : io.env['SSH_ORIGINAL_COMMAND'];
  if (asked !== CONNECT && asked !== 'docker system dial-stdio')
    throw badRequest(
      'this account has no shell and does not run commands: use it with `shoal -H ssh://shoal@HOST`',
    );
  const socket = connect(path);
  try {
    await once(socket, 'connect');
  } catch (error) {
    const fault = connectionFault(error, path);
    if (fault.code === 'NOT_ALLOWED' && key === undefined && hasSudo()) return bySudo(path);
    throw fault;
  }
  if (key !== undefined) await greet(socket, key);
  if (asked === CONNECT) process.stdout.write(JOINED);
  // Either side may end first: the agent after its answer, or the caller when it is gone.
  const input = pipeline(process.stdin, socket).catch(() => undefined);
  await pipeline(socket, process.stdout, { end: false }).catch(() => undefined);
  process.stdin.destroy();
  await input;
  return undefined;
};

/** The user of a cloud image is in no group of Docker, but may use sudo without a password. */
const hasSudo = (): boolean => process.getuid?.() !== 0 && spawnSync('sudo', ['-n', 'true']).status === 0;

/** sudo has a PATH of its own, which on some systems lacks /usr/local/bin. */
const bySudo = (socket: string): number => {
  const argv = [process.execPath, process.argv[1] ?? '', '__connect', '--socket', socket];
  return spawnSync('sudo', ['-n', '--', ...argv], { stdio: 'inherit' }).status ?? 1;
};

export const examples: CommandModule['examples'] = [];

export const define: CommandModule['define'] = (command, act) => {
  command.option('--as <key>').action(({ as }: { as?: string }) => act((context) => join(context, as)));
};
