/** Simulates the power loss of a host and cleans up a run, by killing agents and everything they run. */

import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { HOST_ID_LABEL, MESH_ID_LABEL } from '../../protocol/base/formats/labels.ts';
import { callDocker, containersWith, type Docker, dockerAt, volumesWith } from './docker.ts';
import { commandLine, killHard, processContainers } from './processes.ts';
import type { Host, Run } from './run.ts';
import { releasePort, silencePort } from './silence.ts';
import { until } from './wait.ts';

const END_MS = 10_000;

/** Kills the host's agent and containers, silences its port, and returns the number of containers. */
export const cutPower = async (run: Run, host: Host): Promise<number> => {
  const count = await killHost(run, host);
  // As after a real boot, the next agent must find that its containers have ended with their host.
  rmSync(join(host.dir, 'run', 'boot-id'), { force: true });
  await until(`the port of ${host.name} is free`, END_MS, never, () =>
    silencePort(host.meshPort).then(() => true),
  );
  return count;
};

const killHost = async (run: Run, host: Host): Promise<number> => {
  const docker = dockerOf(run);
  // List the containers before the agent dies, so that all end at nearly the same moment.
  const doomed =
    docker && host.id !== null ? await containersWith(docker, `${HOST_ID_LABEL}=${host.id}`, false) : [];
  killAgent(host);
  if (docker) {
    await Promise.all(doomed.map((id) => callDocker(docker, 'POST', `/containers/${id}/kill?signal=KILL`)));
    return doomed.length;
  }
  return endContained(host);
};

/**
 * Removes everything that a run has made, whether it is this run or a crashed one. Missing parts are no
 * error.
 */
export const clearRun = async (run: Run): Promise<void> => {
  for (const host of run.hosts) killAgent(host);
  await Promise.all(run.hosts.map(endContained));
  const docker = dockerOf(run);
  if (docker && run.mesh !== null) {
    const left = await containersWith(docker, `${MESH_ID_LABEL}=${run.mesh}`, true);
    await Promise.all(left.map((id) => callDocker(docker, 'DELETE', `/containers/${id}?force=true&v=true`)));
    const volumes = await volumesWith(docker, `${MESH_ID_LABEL}=${run.mesh}`);
    await Promise.all(volumes.map((name) => callDocker(docker, 'DELETE', `/volumes/${name}`)));
  }
  await Promise.all(run.hosts.map(agentEnds));
  await Promise.all(run.hosts.map(({ meshPort }) => releasePort(meshPort)));
  rmSync(run.dir, { recursive: true, force: true, maxRetries: 10, retryDelay: 100 });
};

const dockerOf = (run: Run): Docker | null => dockerAt(run.engine);

const isAgent = ({ agentPid, dir }: Host): boolean =>
  agentPid !== null && commandLine(agentPid).includes(dir);

const killAgent = (host: Host): void => {
  host.powered = false;
  if (host.agentPid !== null && isAgent(host)) killHard(host.agentPid);
};

const agentEnds = (host: Host): Promise<unknown> =>
  until(`${host.name}'s agent exits`, END_MS, never, () => (isAgent(host) ? undefined : true));

/** Kills the process engine's containers of a host and returns their number. */
const endContained = async (host: Host): Promise<number> => {
  const doomed = processContainers(host.dir);
  for (const pid of doomed) killHard(-pid);
  await until(`the tasks of ${host.name} stop`, END_MS, never, () => {
    const left = processContainers(host.dir);
    for (const pid of left) killHard(-pid);
    return left.length === 0 ? true : undefined;
  });
  return doomed.length;
};

/** never aborts: cleaning up is not interrupted */
const never = new AbortController().signal;
