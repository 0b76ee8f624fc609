/** Lets several runs of ssh share one connection, through a control socket. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { argumentsOf, type SshAddress } from './address.ts';

export interface Sharing {
  /** exists once ssh has logged in */
  socket: string;
  flags: string[];
  /** Closes the connection. Absent if it is not shoal's own. */
  end?(): Promise<unknown>;
}

/** Returns the user's ssh configuration for a host, as lines of a name and a value. */
export const settingsOf = (address: SshAddress, env: NodeJS.ProcessEnv): string =>
  spawnSync('ssh', ['-G', ...argumentsOf(address, 'true')], { env, encoding: 'utf8' }).stdout ?? '';

/** Returns the user's shared connection, if it is open or would outlast its first channel. */
export function usersSharing(address: SshAddress, env: NodeJS.ProcessEnv): Sharing | null {
  const settings = settingsOf(address, env);
  const socket = /^controlpath (.+)$/m.exec(settings)?.[1];
  const persists = /^controlmaster auto/m.test(settings) && !/^controlpersist no$/m.test(settings);
  return socket && (persists || existsSync(socket)) ? { socket, flags: [] } : null;
}

/** Makes the user's ssh log in again the next time. Open sessions on the shared connection continue. */
export function stopUsersSharing(address: SshAddress, env: NodeJS.ProcessEnv): void {
  spawnSync('ssh', ['-O', 'stop', ...argumentsOf(address, 'true')], { env, stdio: 'ignore', timeout: 5_000 });
}

/**
 * A script that closes the shared connection when its input ends, which also happens when shoal is killed.
 */
const GUARD = 'read -r line; ssh -S "$0/ssh" -O exit "$@"; PATH=$PATH:/bin; rm -rf "$0"';

export function ownSharing(address: SshAddress, env: NodeJS.ProcessEnv): Sharing {
  // The path of a socket has about 100 characters at most, and ssh expands `%` in it.
  const parent = /^[\w/.-]{1,55}$/.test(tmpdir()) ? tmpdir() : '/tmp';
  const folder = tryOr(null, () => mkdtempSync(join(parent, 'shoal-')));
  // In a read-only container, each run of ssh has to log in.
  if (folder === null) return { socket: '', flags: [] };
  const args = ['-c', GUARD, folder, ...argumentsOf(address, 'true')];
  const guard = spawn('/bin/sh', args, { env, detached: true, stdio: ['pipe', 'ignore', 'ignore'] });
  const ended = once(guard, 'exit').catch(() => undefined);
  guard.unref();
  const socket = join(folder, 'ssh');
  return {
    socket,
    // The connection is idle during a build. The limit is for the case that the guard is killed too.
    flags: ['-S', socket, '-o', 'ControlMaster=auto', '-o', 'ControlPersist=30m'],
    end() {
      guard.ref();
      guard.stdin.destroy();
      return ended;
    },
  };
}
