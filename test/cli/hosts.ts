/**
 * Starts real agents for tests of the command line, each a process on this machine with the process engine.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { createClient } from '../../cli/connection/client/client.ts';
import { freePorts } from '../../cli/demo/ports.ts';
import { killHard, processContainers } from '../../cli/demo/processes.ts';
import { on, type Ran } from './run.ts';

/** covers an agent that first compiles changed sources on a busy machine */
const START_MS = 180_000;
export const LAUNCHER = join(import.meta.dirname, '..', '..', 'cli', 'shoal');
const temporary = mkdtempSync(join(tmpdir(), 'shoal-agents-'));
const running = new Set<ChildProcess>();

export interface Host {
  name: string;
  dir: string;
  socket: string;
  port: number;
  /** the `shoal` that starts the agent; by default that of this tree */
  launcher?: string;
}

export const createHost = async (name: string): Promise<Host> => {
  const dir = join(temporary, name);
  mkdirSync(dir);
  const [port = 0] = await freePorts(1);
  return { name, dir, socket: join(dir, 's.sock'), port };
};

/** Starts an agent without the caller's SHOAL_ variables. `where`: its flags for the socket, and others. */
export const spawnAgent = (
  host: Host,
  where: string[],
  extra: NodeJS.ProcessEnv = {},
  stdout: 'ignore' | number = 'ignore',
): ChildProcess => {
  const flags = {
    name: host.name,
    ...(!where.includes('--engine') && { engine: 'process:' }),
    'data-dir': join(host.dir, 'data'),
    'run-dir': join(host.dir, 'run'),
    listen: `127.0.0.1:${host.port}`,
    http: 'none',
    ...(!where.includes('--dns') && { dns: 'none' }),
  };
  const args = Object.entries(flags).flatMap(([flag, value]) => [`--${flag}`, value]);
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('SHOAL_')));
  const child = spawn(host.launcher ?? LAUNCHER, ['agent', ...args, ...where], {
    // How many tasks have moved to a host that came would depend on the speed of the machine.
    env: { ...env, SHOAL_REBALANCE: 'off', SHOAL_MONITOR: process.env['SHOAL_MONITOR'], ...extra },
    stdio: ['ignore', stdout, 'pipe'],
  });
  running.add(child);
  child.once('exit', () => running.delete(child));
  return child;
};

export const until = async (what: string, isSo: () => Promise<boolean>): Promise<void> => {
  const end = performance.now() + START_MS;
  while (!(await isSo().catch(() => false))) {
    if (performance.now() > end) throw new Error(`not within ${START_MS} ms: ${what}`);
    await sleep(50);
  }
};

export const startAgent = async (
  host: Host,
  where = ['--socket', host.socket],
  extra: NodeJS.ProcessEnv = {},
  stdout: 'ignore' | number = 'ignore',
): Promise<ChildProcess> => {
  const child = spawnAgent(host, where, extra, stdout);
  let errors = '';
  let end: string | undefined;
  child.stderr?.on('data', (chunk) => {
    errors += chunk;
  });
  child.once('close', (code, signal) => {
    end = signal ?? `code ${code}`;
  });
  const answers = async (): Promise<boolean> => !!(await createClient(host.socket).call('GET /ping', {}));
  await until(`${host.name} answers`, async () => end !== undefined || answers());
  if (end !== undefined) throw new Error(`the agent of ${host.name} ended with ${end}: ${errors}`);
  return child;
};

export const endAgent = async (child: ChildProcess, signal: NodeJS.Signals): Promise<void> => {
  const exited = once(child, 'exit');
  child.kill(signal);
  await exited;
};

export { on };

export const inviteOf = async (host: Host, uses = 1): Promise<string> =>
  (await on(host, 'invite', '--uses', `${uses}`)).out.trim();

/** Waits until `host` can give tasks to `other`, which the end of a join does not promise. */
export const untilUsable = (host: Host, other: Host): Promise<void> =>
  until(`${host.name} reaches ${other.name}, whose engine is up`, async () => {
    const { out } = await on(host, 'host', 'inspect', other.name);
    return out.includes('state: alive') && out.includes('engine: process');
  });

/** Starts two agents in one mesh, and waits until the first one hears the second. */
export async function twoHosts(): Promise<[Host, Host]> {
  const [first, second] = [await createHost('first'), await createHost('second')];
  for (const host of [first, second]) await startAgent(host);
  for (const ran of [await on(first, 'init'), await on(second, 'join', await inviteOf(first))])
    if (ran.code !== 0) throw new Error(ran.err);
  await untilUsable(first, second);
  return [first, second];
}

/** Folder of a volume of the built-in engine. */
export const volumeFolder = (host: Host, volume: string): string =>
  join(host.dir, 'data', 'containers', '.volumes', volume);

export const deploy = (host: Host, name: string, mode: string, script: string): Promise<Ran> => {
  const file = join(host.dir, `${name}.yml`);
  const command = JSON.stringify(['sh', '-c', script]);
  writeFileSync(
    file,
    `services:\n  ${name}:\n    image: x\n    command: ${command}\n    stop_grace_period: 1s\n    deploy: {mode: ${mode}}\n`,
  );
  return on(host, 'deploy', '-f', file, 'test');
};

/** Ends all agents and their tasks, and deletes their folders. */
export const endHosts = async (): Promise<void> => {
  for (const child of running) await endAgent(child, 'SIGTERM');
  for (const name of readdirSync(temporary)) {
    for (const pid of processContainers(join(temporary, name, 'data'))) killHard(-pid);
    // A task that was just killed may still finish a write in this folder.
    rmSync(join(temporary, name), { recursive: true, force: true, maxRetries: 10 });
  }
};

/** Like `endHosts`, at the end of a file. */
export const endAll = async (): Promise<void> => {
  await endHosts();
  rmSync(temporary, { recursive: true, force: true });
};
