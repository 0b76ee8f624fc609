/**
 * Runs a real sshd on a port of 127.0.0.1, with its own keys and client configuration. Never reads or writes
 * ~/.ssh.
 */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '../../cli/demo/ports.ts';
import { until } from './hosts.ts';
import { findSshd } from './sshd-program.ts';

const SSH = '/usr/bin/ssh';
const program = await findSshd();

/** reason why sshd cannot run on this machine, or undefined */
export const withoutSshd = 'why' in program ? program.why : undefined;

export interface Sshd {
  /** address for -H */
  address: string;
  /** variables with which `ssh` is the client that knows this server */
  env: Record<string, string>;
  /** number of times that the client was started */
  connections(): number;
  /** number of logins that the server has accepted */
  logins(): number;
  /** the client's configuration file */
  config: string;
  close(): Promise<void>;
}

/**
 * `remote`: variables of remote commands; `isKnown`: the client knows the server's key; `isWelcome`: the
 * server accepts the client's.
 */
export const startSshd = async (
  remote: Record<string, string>,
  { isKnown = true, isWelcome = true } = {},
): Promise<Sshd> => {
  if ('why' in program) throw new Error(program.why);
  const dir = mkdtempSync(join(tmpdir(), 'shoal-sshd-'));
  const file = (name: string): string => join(dir, name);
  const [port = 0] = await freePorts(1);
  for (const key of ['host', 'user'])
    execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', file(key)]);
  const publicKey = (name: string): string => readFileSync(file(`${name}.pub`), 'utf8');
  writeFileSync(file('authorized'), isWelcome ? publicKey('user') : '');
  writeFileSync(file('known'), isKnown ? `[127.0.0.1]:${port} ${publicKey('host')}` : '');
  const variables = Object.entries(remote).map(([name, value]) => `${name}=${value}`);
  const server = [
    `ListenAddress 127.0.0.1:${port}`,
    `HostKey ${file('host')}`,
    `AuthorizedKeysFile ${file('authorized')}`,
    `SetEnv ${variables.join(' ')}`,
    ...['PidFile none', 'UsePAM no', 'StrictModes no', 'PermitRootLogin yes'],
    ...['PasswordAuthentication no', 'KbdInteractiveAuthentication no'],
  ];
  writeFileSync(file('sshd_config'), `${server.join('\n')}\n`);
  const client = [
    `IdentityFile ${file('user')}`,
    `UserKnownHostsFile ${file('known')}`,
    ...['IdentitiesOnly yes', 'IdentityAgent none', 'GlobalKnownHostsFile none', 'StrictHostKeyChecking yes'],
  ];
  writeFileSync(file('ssh_config'), `${client.join('\n')}\n`);
  mkdirSync(file('bin'));
  writeFileSync(
    file('bin/ssh'),
    `#!/bin/sh\necho >> ${file('count')}\nexec ${SSH} -F ${file('ssh_config')} "$@"\n`,
  );
  chmodSync(file('bin/ssh'), 0o755);
  // sshd needs this folder, which its service makes at each boot.
  mkdirSync('/run/sshd', { recursive: true });
  const [command = '', ...args] = program.commandIn(dir);
  const process: ChildProcess = spawn(
    command,
    [...args, '-D', '-E', file('log'), '-f', file('sshd_config')],
    {
      stdio: 'ignore',
    },
  );
  await until('sshd listens', async () => {
    const probe = connect(port, '127.0.0.1');
    await once(probe, 'connect');
    probe.destroy();
    return true;
  });
  return {
    address: `ssh://${userInfo().username}@127.0.0.1:${port}`,
    env: { PATH: `${file('bin')}:/usr/bin:/bin` },
    connections: () => (existsSync(file('count')) ? readFileSync(file('count')).length : 0),
    logins: () => readFileSync(file('log'), 'utf8').match(/^Accepted /gm)?.length ?? 0,
    config: file('ssh_config'),
    async close() {
      const exited = once(process, 'exit');
      process.kill();
      await exited;
      // A client that is just starting may still add to the count in this folder.
      rmSync(dir, { recursive: true, maxRetries: 10 });
    },
  };
};
