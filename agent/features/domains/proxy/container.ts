/**
 * Runs Caddy in a container on the network of this host. The container is no task, so it stays on a drained
 * host.
 */

import { rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { PROXY_CONTAINER_LABEL, RUNS_PROXY_LABEL } from '../../../../protocol/base/formats/labels.ts';
import type { EngineLogLine, LogReadOptions } from '../../../drivers/engine/contract.ts';
import { explainSnapError } from '../../../drivers/engine/docker/confinement.ts';
import { type DockerApi, nullIf404 } from '../../../drivers/engine/docker/connection.ts';
import { createHelperContainer } from '../../../drivers/engine/docker/log-limit.ts';
import { readContainerLogs } from '../../../drivers/engine/docker/logs.ts';
import { findPortPublisher } from '../../../drivers/engine/docker/port-taken.ts';
import type { TrackImageArrival } from '../../../drivers/engine/docker/pull.ts';
import type { FindMeshRegistryLogin } from '../../../drivers/engine/docker/registry-login.ts';
import { removeContainer } from '../../../drivers/engine/docker/stop.ts';
import { ENGINE_TIMING } from '../../../drivers/engine/timing.ts';
import { openPortReservations } from '../../../drivers/network/port-reservations.ts';
import { CADDY_INITIAL_CONFIG_FILE, CADDY_MOUNT, caddyConfigId, prepareCaddyFolder } from './admin.ts';

export interface CaddyContainer {
  docker: DockerApi;
  logins: FindMeshRegistryLogin;
  watchArrival?: TrackImageArrival;
  /** name of the container */
  name: string;
  /** folder of this host with the socket of the admin API */
  folder: string;
  /** the socket of the agent's own API */
  api: string;
}

interface Inspected {
  State: { Running: boolean };
  Config: { Image: string };
}

const PORTS = [
  { protocol: 'tcp', port: 80 },
  { protocol: 'tcp', port: 443 },
  { protocol: 'udp', port: 443 },
] as const;
const START_MS = 60_000;
/** Time for Caddy to finish its requests. */
const STOP_SECONDS = 3;

function inspect({ docker, name }: CaddyContainer): Promise<Inspected | null> {
  const path = `/containers/${name}/json`;
  return docker.call<Inspected>(`inspect ${name}`, ENGINE_TIMING.callMs, { path }).catch(nullIf404);
}

/** Returns the image of the container if it runs, else null. */
export async function runningCaddyImage(place: CaddyContainer): Promise<string | null> {
  const found = await inspect(place);
  return found?.State.Running ? found.Config.Image : null;
}

/** Returns the output of the container, also if it has exited. Null: there is no container. */
export async function caddyLog(
  place: CaddyContainer,
  options: LogReadOptions,
): Promise<AsyncIterable<EngineLogLine> | null> {
  const { docker, name } = place;
  const found = await inspect(place);
  return found && readContainerLogs(docker, { id: name, name }, options, ENGINE_TIMING.callMs);
}

/** Replaces the Caddy container, and waits for the new container's admin API. Throws a one-line error. */
export async function startCaddy(place: CaddyContainer, image: string): Promise<void> {
  const { docker, name, folder } = place;
  await removeCaddy(place);
  await checkPorts(docker);
  prepareCaddyFolder(folder);
  try {
    await createHelperContainer(docker, name, bodyOf(place, image), ENGINE_TIMING.createMs);
    await docker.call(`start ${name}`, START_MS, { method: 'POST', path: `/containers/${name}/start` });
  } catch (error) {
    throw await explainSnapError(docker, error, [folder], ENGINE_TIMING.callMs);
  }
  for (const end = performance.now() + START_MS; (await caddyConfigId(folder)) === null; await sleep(100))
    if (performance.now() > end || (await runningCaddyImage(place)) === null)
      throw new Error(
        `Caddy of image ${image} does not answer: \`shoal host logs --proxy HOST\` shows its output`,
      );
}

export async function removeCaddy({ docker, name, folder }: CaddyContainer): Promise<void> {
  const stop = { method: 'POST', path: `/containers/${name}/stop`, query: { t: `${STOP_SECONDS}` } } as const;
  // The container may have ended or be gone. If it is stuck, the removal kills it.
  await docker.call(`stop ${name}`, ENGINE_TIMING.removeMs, stop).catch(() => undefined);
  await removeContainer(docker, { id: name, name }, ENGINE_TIMING.removeMs);
  rmSync(folder, { recursive: true, force: true });
}

/**
 * Throws if another program uses a proxy port. Caddy would share the port with a program that allows sharing,
 * such as another Caddy, and take half of that program's clients (rule E1).
 */
async function checkPorts(docker: DockerApi): Promise<void> {
  const held = openPortReservations(
    () => undefined,
    ({ protocol, port }) => findPortPublisher(docker, { protocol, published: port }),
  );
  await held.hold(PORTS);
  held.close();
  const [fault] = held.faults().sort();
  if (fault)
    throw new Error(`${fault}; free the port, or give this host the label ${RUNS_PROXY_LABEL}=false`);
}

const bodyOf = ({ folder }: CaddyContainer, Image: string): Record<string, unknown> => ({
  Image,
  Entrypoint: ['caddy'],
  Cmd: ['run', '--config', `${CADDY_MOUNT}/${CADDY_INITIAL_CONFIG_FILE}`],
  User: '0',
  // Caddy's heap is small, so Go would collect garbage many times a second. Collecting half as often saves up
  // to a tenth of its time.
  Env: ['XDG_CONFIG_HOME=/data', 'XDG_DATA_HOME=/data', 'GOGC=200'],
  Labels: { [PROXY_CONTAINER_LABEL]: 'true' },
  HostConfig: {
    NetworkMode: 'host',
    UsernsMode: 'host',
    Binds: [`${folder}:${CADDY_MOUNT}:z`],
    ReadonlyRootfs: true,
    Tmpfs: { '/data': '' },
    CapDrop: ['ALL'],
    CapAdd: ['NET_BIND_SERVICE'],
    SecurityOpt: ['no-new-privileges'],
  },
});
