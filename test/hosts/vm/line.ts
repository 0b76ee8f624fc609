// One ssh connection to each virtual machine, as root. It carries commands, and the sockets of the engine and
// the agent.
import { globSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { quote } from '../../../cli/setup/provision/shell.ts';
import { run } from '../run.ts';
import type { Host } from '../state.ts';

const CONTROL = 'ssh.sock';

/** The folder of a bed's laptop. */
export const laptopDirOf = (host: Host): string => join(dirname(host.dir), 'laptop');

const ssh = (host: Host, ...options: string[]): string[] => [
  ...['ssh', '-F', join(laptopDirOf(host), 'ssh_config'), '-S', join(host.dir, CONTROL)],
  ...['-o', 'BatchMode=yes', '-o', 'ConnectTimeout=30', ...options, `root@${host.address}`],
];

/** Returns the command that runs `argv` on a machine. Without a connection it makes one of its own. */
export const onMachine = (host: Host, argv: readonly string[], ...options: string[]): string[] => [
  ...ssh(host, ...options),
  argv.map(quote).join(' '),
];

/** Connects unless a connection stands. False: the machine does not answer yet. */
export async function connect(host: Host): Promise<boolean> {
  if ((await run(ssh(host, '-O', 'check'))).code === 0) return true;
  const sockets = [`${host.dockerSocket}:/run/docker.sock`, `${host.shoalSocket}:/run/shoal/shoal.sock`];
  const options = ['-o', 'StreamLocalBindUnlink=yes', ...sockets.flatMap((pair) => ['-L', pair])];
  // The connection stays in the background, where it must not hold this process's pipes.
  const quietly = ['sh', '-c', '"$@" >/dev/null 2>&1', 'sh'];
  return (await run([...quietly, ...ssh(host, '-MNf', ...options)])).code === 0;
}

/** Ends the connections of a host's or a bed's folder. A machine that loses its power closes none. */
export async function hangUp(dir: string): Promise<void> {
  for (const socket of globSync([CONTROL, `h*/${CONTROL}`], { cwd: dir }))
    await run(['ssh', '-F', '/dev/null', '-S', join(dir, socket), '-O', 'exit', 'localhost']);
}
