/** `shoal __connect`: connects input and output to the agent's socket. `shoal -H` runs it by ssh on the other machine. */
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { connect } from 'node:net';
import { pipeline } from 'node:stream/promises';
import { connectionFault } from '../client/client.ts';
import type { Context } from '../context.ts';
import { JOINED } from '../ssh/connection.ts';
import type { CommandModule } from './command.ts';

const join = async ({ socket: path }: Context): Promise<number | undefined> => {
  const socket = connect(path);
  try {
    await once(socket, 'connect');
  } catch (error) {
    const fault = connectionFault(error, path);
    if (fault.code === 'NOT_ALLOWED' && hasSudo()) return bySudo(path);
    throw fault;
  }
  process.stdout.write(JOINED);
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
  command.action(() => act(join));
};
