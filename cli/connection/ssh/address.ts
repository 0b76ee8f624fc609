/**
 * Reads addresses such as `ssh://root@h1:2222` from -H and SHOAL_HOST, and turns them into arguments of ssh.
 */
import { isIPv6 } from 'node:net';
import { UsageError } from '../../base/failure.ts';

export interface SshAddress {
  host: string;
  user: string | null;
  port: number | null;
  /** name in messages: `root@h1` */
  name: string;
}

/**
 * Allow only characters that names need. ssh passes both names to a shell if its configuration has a
 * ProxyCommand, and reads a leading dash as an option.
 */
const USER = /^\w[\w.+-]*$/;
const HOST = /^[a-z0-9_][\w.-]*$/i;
const PARTS = /^ssh:\/\/(?:([^@/]*)@)?(\[[^\]/]*\]|[^:/@]*)(?::([^/]*))?\/?$/;

/** Throws UsageError with one line. `from`: the flag or variable that contains the text. */
export const readSshAddress = (text: string, from: string): SshAddress => {
  const wrong = (what: string): UsageError => new UsageError(`${from} ${text}: ${what}`);
  if (!text.startsWith('ssh://')) throw wrong('write ssh://USER@HOST or ssh://USER@HOST:PORT');
  const parts = PARTS.exec(text);
  if (!parts) throw wrong('nothing may follow the host and its port: write ssh://USER@HOST:PORT');
  const [, user = null, bracketed = '', portText] = parts;
  const host = bracketed.replace(/^\[(.*)\]$/, '$1');
  if (user?.includes(':')) throw wrong('omit the password: ssh asks for it, or uses a key');
  if (user !== null && !USER.test(user)) throw wrong(`'${user}' is not a valid user name`);
  const isHost = bracketed.startsWith('[') ? isIPv6(host) : HOST.test(host);
  if (!isHost) throw wrong(`'${host}' is not a valid host name or address`);
  const port = portText === undefined ? null : Number(portText);
  if (port !== null && !(/^\d+$/.test(portText ?? '') && port >= 1 && port <= 65_535))
    throw wrong(`'${portText}' is not a port: use a number from 1 to 65535`);
  return { host, user, port, name: user === null ? host : `${user}@${host}` };
};

/** These options override the user's ssh configuration. */
const OPTIONS = [
  ...['ServerAliveInterval=10', 'ServerAliveCountMax=3'],
  ...['RequestTTY=no', 'RemoteCommand=none', 'ClearAllForwardings=yes'],
].flatMap((option) => ['-o', option]);
export const CONNECT_SECONDS = 15;

/** `command`: a line for the user's shell there. */
export const argumentsOf = (
  { host, user, port }: SshAddress,
  command: string,
  connectSeconds = CONNECT_SECONDS,
): string[] => [
  ...['-o', `ConnectTimeout=${connectSeconds}`],
  ...OPTIONS,
  ...(port === null ? [] : ['-p', String(port)]),
  ...(user === null ? [] : ['-l', user]),
  ...['--', host, command],
];
