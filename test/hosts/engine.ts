// Runs the Docker engine of one host.
import { existsSync, rmSync } from 'node:fs';
import { get } from 'node:http';
import { join } from 'node:path';
import { cgroupOf } from './cgroups.ts';
import { STORE_FLAGS } from './docker-choice.ts';
import { hasEnded, initPidOf, kill, runsInside, startInside } from './power.ts';
import { HEAL_MS, until } from './run.ts';
import { type BedState, hostOf, hostStateOf, update } from './state.ts';

// A bed cannot reach any registry. This proxy refuses at once, since a pull without any answer would take
// minutes; Swarm, which tests compare with, would ask a registry before every task.
const ENGINE_ENV = {
  HTTP_PROXY: 'http://127.0.0.1:9',
  HTTPS_PROXY: 'http://127.0.0.1:9',
  NO_PROXY: '10.0.0.0/8,127.0.0.0/8',
  DOCKER_SERVICE_PREFER_OFFLINE_IMAGE: '1',
};

/** Starts dockerd on a host that has power, and waits until it answers. */
export async function startEngine(state: BedState, index: number): Promise<void> {
  const host = hostOf(state, index);
  const initPid = initPidOf(state, index);
  rmSync(host.dockerSocket, { force: true });
  const argv = [
    'dockerd',
    ...[
      '--data-root',
      join(host.dir, 'docker'),
      '--exec-root',
      '/run/docker',
      '--pidfile',
      '/run/docker.pid',
    ],
    ...['--host', 'unix:///run/docker.sock', '--host', `unix://${host.dockerSocket}`],
    // The groups lie in a folder of the bed, so that what a killed host leaves there can be found.
    ...['--exec-opt', 'native.cgroupdriver=cgroupfs', '--cgroup-parent', `/${cgroupOf(state.name, index)}`],
    ...['--log-level', 'warn'],
    ...STORE_FLAGS[hostStateOf(state, index).docker ?? 'old'],
  ];
  const pid = await startInside(initPid, { argv, logFile: host.engineLogFile, cwd: '/', env: ENGINE_ENV });
  update(state.name, index, (it) => {
    it.enginePid = pid;
  });
  await until(`${host.name}'s dockerd answers (see ${host.engineLogFile})`, HEAL_MS, async () => {
    if (!runsInside(initPid, pid)) throw new Error(`${host.name}'s dockerd ended: see ${host.engineLogFile}`);
    return answers(host.dockerSocket, '/_ping');
  });
}

/** Signals a host's dockerd and waits for its end. Its containers stop with it only on SIGTERM. */
export async function stopEngine(state: BedState, index: number, signal: NodeJS.Signals): Promise<void> {
  const pid = enginePidOf(state, index);
  kill(pid, signal);
  await until(`h${index}'s dockerd ends on ${signal}`, HEAL_MS, () => hasEnded(pid));
}

export function enginePidOf(state: BedState, index: number): number {
  const pid = findEngine(state, index);
  if (pid === undefined) throw new Error(`h${index}'s dockerd does not run`);
  return pid;
}

export function findEngine(state: BedState, index: number): number | undefined {
  const { enginePid } = hostStateOf(state, index);
  return enginePid !== undefined && runsInside(initPidOf(state, index), enginePid) ? enginePid : undefined;
}

/** True if something answers an HTTP GET on a socket file with 200. */
export function answers(socketPath: string, path: string): Promise<boolean> {
  if (!existsSync(socketPath)) return Promise.resolve(false);
  return new Promise((resolve) => {
    const request = get({ socketPath, path, timeout: 1000 }, (response) => {
      response.resume();
      resolve(response.statusCode === 200);
    });
    request.on('timeout', () => request.destroy());
    request.on('error', () => resolve(false));
  });
}
