/** Says why no agent answers at a socket, and what to do about it on this kind of machine. */
import { existsSync } from 'node:fs';
import { dirname } from 'node:path';

export const DEFAULT_SOCKET = '/run/shoal/shoal.sock';
const UNIT = '/etc/systemd/system/shoal.service';

/** The installer or an earlier agent has left one of these on a server. */
const SERVER_PATHS = ['/opt/shoal/current', '/var/lib/shoal', dirname(DEFAULT_SOCKET)];

/** An agent that is started by hand would compete with that of systemd, and lack its flags. */
const isOfSystemd = (name: string, exists = existsSync): boolean => name === DEFAULT_SOCKET && exists(UNIT);

export function howToStart(name: string, exists = existsSync): string {
  if (isOfSystemd(name, exists))
    return 'systemd runs the agent, and may be starting it: see `systemctl status shoal` and `journalctl -u shoal`';
  if (name === DEFAULT_SOCKET && !SERVER_PATHS.some(exists))
    return 'set up a server with `shoal host add USER@HOST`, or use one that already runs shoal with `shoal context add ssh://USER@HOST`';
  return 'start the agent with `shoal agent`, or specify its socket with --socket PATH or SHOAL_SOCKET';
}

export const socketErrorReasons = (name: string): Readonly<Record<string, string>> => ({
  ENOENT: `there is no such socket; ${howToStart(name)}`,
  ECONNREFUSED: `no agent is listening there; ${howToStart(name)}`,
  ENOTSOCK: `this is not a socket; ${howToStart(name)}`,
  ECONNRESET: `it closed the connection; ${isOfSystemd(name) ? '`journalctl -u shoal`' : 'its log'} says why`,
});
