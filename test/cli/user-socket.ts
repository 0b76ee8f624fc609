/**
 * Plays sshd and `shoal __connect` for one key, so that tests reach an agent as a user without an account.
 */
import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { sshKeyFingerprint, usersSocketPath } from '../../agent/features/users/account.ts';

/** Makes what the installer makes in the account's home, and returns the agent's flags for it. */
export function usersFlags(dir: string): string[] {
  for (const folder of ['run', '.ssh']) mkdirSync(join(dir, 'users', folder), { recursive: true });
  return ['--users-dir', join(dir, 'users')];
}

let sockets = 0;

/** Returns the path of a socket that leads to the agent with `usersFlags(dir)`, as the user of this key. */
export async function socketOfKey(dir: string, key: string): Promise<string> {
  const path = join(dir, `user-${sockets++}.sock`);
  const server = createServer({ pauseOnConnect: true, allowHalfOpen: true }, (client) => {
    const agent = connect(usersSocketPath(join(dir, 'users')));
    agent.write(`POST /${sshKeyFingerprint(key)} HTTP/1.1\r\nHost: shoal\r\n\r\n`);
    agent.once('data', () => client.pipe(agent).pipe(client));
    agent.on('error', () => client.destroy()).on('close', () => client.destroySoon());
    client.on('error', () => undefined).on('close', () => agent.destroy());
  });
  await once(server.listen(path).unref(), 'listening');
  return path;
}
