/**
 * Starts the three agents, each a process with its own folder, socket and ports, and joins them to one mesh.
 */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdirSync, openSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createClient } from '../connection/client/client.ts';
import { freePorts } from './ports.ts';
import { HOST_NAMES, type Host, type Run, saveRun } from './run.ts';
import { releasePort } from './silence.ts';
import { until } from './wait.ts';

export const ROOT = dirname(dirname(import.meta.dirname));
const LAUNCHER = join(ROOT, 'cli', 'shoal');
const START_MS = 90_000;
const VIEW_MS = 30_000;

export type OnEnd = (host: Host, killedBy: NodeJS.Signals | null) => void;

/** Starts the agents and waits until they answer. Calls `onEnd` for each one that ends. */
export const startAgents = async (run: Run, signal: AbortSignal, onEnd: OnEnd): Promise<void> => {
  // The first command in a checkout builds the bundle, which must not count towards the agents' deadline.
  const build = spawn(LAUNCHER, ['--help'], {
    env: agentEnvironment(),
    stdio: ['ignore', 'ignore', 'inherit'],
    signal,
  });
  await once(build, 'exit');
  const ports = await freePorts(2 * HOST_NAMES.length);
  run.hosts = HOST_NAMES.map((name, index) => ({
    name,
    dir: join(run.dir, name),
    socket: join(run.dir, `${name}.sock`),
    dnsPort: ports[index]!,
    meshPort: ports[HOST_NAMES.length + index]!,
    agentPid: null,
    powered: true,
    id: null,
  }));
  await Promise.all(run.hosts.map((host) => powerOn(run, host, signal, onEnd)));
};

/** Starts the agent of a host, at first or after a power loss, and waits until it answers. */
export const powerOn = async (run: Run, host: Host, signal: AbortSignal, onEnd: OnEnd): Promise<void> => {
  await releasePort(host.meshPort);
  // Start nothing once the run is being cleaned up.
  signal.throwIfAborted();
  host.powered = true;
  startAgent(run, host, onEnd);
  await answers(host, signal);
};

const startAgent = (run: Run, host: Host, onEnd: OnEnd): void => {
  mkdirSync(host.dir, { mode: 0o700, recursive: true });
  const log = openSync(logOf(host), 'a');
  const flags = {
    'data-dir': host.dir,
    'run-dir': join(host.dir, 'run'),
    name: host.name,
    listen: `127.0.0.1:${host.meshPort}`,
    advertise: '127.0.0.1',
    engine: run.engine,
    socket: host.socket,
    http: 'none',
    dns: `127.0.0.1:${host.dnsPort}`,
  };
  // `--dns none` frees the usual DNS addresses, which only one agent of a machine can have.
  const args = ['--dns', 'none', ...Object.entries(flags).flatMap(([flag, value]) => [`--${flag}`, value])];
  const child = spawn(LAUNCHER, ['agent', ...args], {
    env: agentEnvironment(),
    // Start the agent in its own session, so that Ctrl-C does not reach it. Otherwise its end would look like
    // a crash.
    detached: true,
    stdio: ['ignore', log, log],
  });
  closeSync(log);
  child.once('exit', (_code, signal) => host.agentPid === child.pid && onEnd(host, signal));
  child.once('error', () => onEnd(host, null));
  host.agentPid = child.pid ?? null;
  saveRun(run);
};

/**
 * Drops the caller's SHOAL_ variables, and puts this Node first in PATH, where the process engine looks for
 * `node`.
 */
const agentEnvironment = (): Record<string, string | undefined> => {
  const kept = Object.entries(process.env).filter(([name]) => !name.startsWith('SHOAL_'));
  return { ...Object.fromEntries(kept), PATH: `${dirname(process.execPath)}:${process.env.PATH ?? ''}` };
};

const answers = (host: Host, signal: AbortSignal): Promise<unknown> =>
  until(`${host.name}'s agent answers`, START_MS, signal, () =>
    createClient(host.socket).call('GET /ping', {}),
  );

/** Makes the mesh on the first host, joins the others, and waits until each sees them all. */
export const formMesh = async (run: Run, signal: AbortSignal): Promise<void> => {
  const [first, ...others] = run.hosts;
  if (!first) throw new Error('there is no host to create the mesh');
  const made = await createClient(first.socket).call('POST /init', { body: {} });
  first.id = made.data.id;
  run.mesh = made.data.mesh;
  saveRun(run);
  const { data } = await createClient(first.socket).call('POST /invite', {
    body: { uses: run.hosts.length },
  });
  for (const host of others) {
    signal.throwIfAborted();
    const joined = await createClient(host.socket).call('POST /join', { body: data });
    host.id = joined.data.id;
  }
  saveRun(run);
  await Promise.all(
    run.hosts.map((host) =>
      until(`${host.name} sees ${run.hosts.length} hosts alive`, VIEW_MS, signal, async () => {
        const { data: seen } = await createClient(host.socket).call('GET /hosts', {});
        const alive = seen.filter(({ state, engine }) => state === 'alive' && engine !== '');
        return alive.length === run.hosts.length ? true : undefined;
      }),
    ),
  );
};

const logOf = (host: Host): string => join(host.dir, 'agent.log');

/** Last warnings in an agent's log, which may explain a failure. */
export const lastWarnings = (host: Host, count: number): string[] => {
  const lines = readFileSync(logOf(host), 'utf8').trim().split('\n');
  return lines.filter((line) => !/"level":(?:10|20|30)\b|"level":"(?:debug|info)"/.test(line)).slice(-count);
};
