/** A command logs in to a host once. Its requests and scripts are channels of that login. */
import { existsSync } from 'node:fs';
import type { SshAddress } from './address.ts';
import { LoginFailure } from './explain.ts';
import { ownSharing, type Sharing, usersSharing } from './sharing.ts';

/**
 * sshd allows ten, and frees one a moment after it was closed. Only many streams at once need a further
 * login.
 */
const MAX_CHANNELS = 8;
/**
 * `ufw limit` refuses the sixth attempt in 30 s and counts refused ones too, so a ban only ends at this pace.
 */
const RETRY_MS = 10_000;

interface Login extends Sharing {
  channels: number;
  isAbandoned?: boolean;
}

interface Host {
  logins: Login[];
  /** resolves when the current attempt to log in is over */
  attempt?: Promise<void>;
  failure?: { error: LoginFailure; at: number };
}

export interface Channel {
  flags: string[];
  /** Must be called once, when its ssh has ended. */
  release(): void;
  /**
   * Opens no further channel on this login. Absent if this channel logs in itself, or the login is the
   * user's.
   */
  abandonLogin?(): void;
}

/**
 * The logins of each run of a command, keyed by its environment object, which also chooses its ssh program
 * and keys.
 */
const commands = new WeakMap<NodeJS.ProcessEnv, Map<string, Host>>();

function hostOf(address: SshAddress, env: NodeJS.ProcessEnv): Host {
  const hosts = commands.get(env) ?? new Map<string, Host>();
  const key = `${address.name} ${address.port}`;
  const host = hosts.get(key) ?? { logins: [] };
  commands.set(env, hosts.set(key, host));
  return host;
}

function loginWithRoom({ logins }: Host, address: SshAddress, env: NodeJS.ProcessEnv): Login {
  const found = logins.find(
    ({ end, channels, isAbandoned }) => !end || (!isAbandoned && channels < MAX_CHANNELS),
  );
  if (found) return found;
  const login = { ...(usersSharing(address, env) ?? ownSharing(address, env)), channels: 0 };
  logins.push(login);
  return login;
}

function channelOf(login: Login, isOpen: boolean): Channel {
  login.channels++;
  const release = (): void => {
    login.channels--;
    if (login.isAbandoned && login.channels === 0) void login.end?.();
  };
  const abandonLogin = (): void => {
    login.isAbandoned = true;
  };
  return { flags: login.flags, release, abandonLogin: isOpen && login.end ? abandonLogin : undefined };
}

/**
 * `start` runs ssh with the channel's flags. If that has to log in, other channels wait until `start` has
 * settled.
 */
export async function openChannel<T>(
  address: SshAddress,
  env: NodeJS.ProcessEnv,
  start: (channel: Channel) => Promise<T>,
): Promise<T> {
  const host = hostOf(address, env);
  while (host.attempt) await host.attempt;
  const login = loginWithRoom(host, address, env);
  if (existsSync(login.socket)) return start(channelOf(login, true));
  if (host.failure && performance.now() - host.failure.at < RETRY_MS) throw host.failure.error;
  const attempt = Promise.withResolvers<void>();
  host.attempt = attempt.promise;
  try {
    return await start(channelOf(login, false));
  } catch (error) {
    if (error instanceof LoginFailure) host.failure = { error, at: performance.now() };
    throw error;
  } finally {
    host.attempt = undefined;
    attempt.resolve();
  }
}

/** Closes all logins of a command. None is kept for the next command, which may use another key. */
export async function endLogins(env: NodeJS.ProcessEnv): Promise<void> {
  const logins = [...(commands.get(env)?.values() ?? [])].flatMap((host) => host.logins);
  commands.delete(env);
  await Promise.all(logins.map((login) => login.end?.()));
}
