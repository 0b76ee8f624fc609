// A user's laptop: a home folder, and an ssh that knows the test hosts and no others.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { must, PLAIN_ENV } from './run.ts';

export interface Laptop {
  /** its home, with the keys `user` and `host`; all hosts have that host key */
  dir: string;
  /** variables for commands: a home of their own, and an ssh that knows the hosts */
  env: Record<string, string>;
  /** all command lines that ssh was given */
  sshLines(): string;
}

export async function createLaptop(dir: string): Promise<Laptop> {
  mkdirSync(join(dir, 'bin'), { recursive: true });
  for (const key of ['host', 'user'])
    await must(['ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', join(dir, key)]);
  writeFileSync(join(dir, 'known'), `* ${readFileSync(join(dir, 'host.pub'), 'utf8')}`);
  const client = [`IdentityFile ${dir}/user`, `UserKnownHostsFile ${dir}/known`, 'IdentityAgent none'];
  writeFileSync(join(dir, 'ssh_config'), `${client.join('\n')}\n`);
  const ssh = `#!/bin/sh\nprintf '%s\\n' "$*" >>${dir}/lines\nexec /usr/bin/ssh -F ${dir}/ssh_config "$@"\n`;
  writeFileSync(join(dir, 'bin/ssh'), ssh, { mode: 0o755 });
  return laptopIn(dir);
}

/** Returns the laptop that was created in a folder. */
export const laptopIn = (dir: string): Laptop => ({
  dir,
  env: { HOME: dir, PATH: `${dir}/bin:${PLAIN_ENV.PATH}` },
  sshLines: () => readFileSync(join(dir, 'lines'), 'utf8'),
});
