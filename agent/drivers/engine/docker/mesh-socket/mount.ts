/** Gives containers the mesh's socket in place of the engine's, and keeps that socket alive (rule A1). */
import { once } from 'node:events';
import { chmodSync, chownSync, rmSync, statSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import pLimit from 'p-limit';
import type { ContainerPlan } from '../../../../../protocol/base/engine.ts';
import { HOST_ID_LABEL, MESH_DOCKER_SOCKET_LABEL } from '../../../../../protocol/base/formats/labels.ts';
import {
  asksReadOnlySocket,
  hasReadOnlySocket,
  isDockerSocket,
} from '../../../../../protocol/model/services/options/mesh-socket.ts';
import { until } from '../../../../base/waiting.ts';
import type { EngineSetup } from '../../contract.ts';
import { type DockerApi, DockerFailed, stringField } from '../connection.ts';
import { launchDetached } from '../detached.ts';
import { stillRunning } from '../listed.ts';
import { type RelaySocketPaths, relaySocketPaths, unixSocketAddress } from './paths.ts';

const RELAY = fileURLToPath(new URL('./relay.ts', import.meta.url));
const WATCH_MS = 5_000;
const LOOK_MS = 50;

/** Returns a function that prepares a plan. The relay starts with the first container that needs it. */
export function meshSocketMounter(
  connection: DockerApi,
  engineSocket: string | undefined,
  { agentSocket, owner, log, timing }: EngineSetup,
  closing: AbortSignal,
): (plan: ContainerPlan) => Promise<ContainerPlan> {
  // An engine on another machine cannot mount a socket of this machine.
  if (engineSocket === undefined || agentSocket === undefined) return withEngineSocket;
  const [full, reading] = [relaySocketPaths(agentSocket), relaySocketPaths(agentSocket, true)];
  const inTurn = pLimit(1);

  /**
   * A running container cannot mount a new socket. So if the relay has died, this kills the containers that
   * mount its socket, and their tasks restart.
   */
  async function clearDead(paths: RelaySocketPaths): Promise<void> {
    if ((await faultOf(paths.mounted)) !== 'ECONNREFUSED') return;
    const query = {
      filters: JSON.stringify({ volume: [paths.mounted], label: [`${HOST_ID_LABEL}=${owner.host}`] }),
    };
    const listed = await connection.call<{ Id: string; State: string }[]>(
      'list containers',
      timing.callMs,
      (docker) => docker.listContainers(query),
    );
    const users = await stillRunning(connection, listed, timing.callMs);
    if (users.length > 0)
      log('the shoal-socket process has exited: containers that mount docker.sock are restarted');
    for (const { Id } of users)
      await connection.call('kill a container', timing.callMs, (docker) => docker.getContainer(Id).kill());
    rmSync(paths.mounted, { force: true });
  }

  const provide = async (paths: RelaySocketPaths): Promise<void> => {
    await clearDead(paths);
    if ((await faultOf(paths.mounted)) === 'ENOENT') await launchRelay(connection, paths, timing.createMs);
    const isOpen = async () => !(await faultOf(paths.mounted));
    if (!(await until(isOpen, { everyMs: LOOK_MS, forMs: timing.createMs })))
      throw new DockerFailed(`the mesh's socket for containers did not open at ${paths.mounted}`);
    // Copy the group and mode of the engine's socket, so that the same users have access, as with
    // `group_add`.
    const { gid, mode } = statSync(engineSocket);
    chownSync(paths.mounted, -1, gid);
    chmodSync(paths.mounted, mode);
  };

  async function watch(): Promise<void> {
    for (; !closing.aborted; await sleep(WATCH_MS, undefined, { ref: false }))
      for (const paths of [full, reading]) await inTurn(() => clearDead(paths)).catch(() => undefined);
  }
  void watch();

  return async (plan) => {
    const given = plan.options.HostConfig?.['Mounts'];
    const paths = hasReadOnlySocket(plan.labels) ? reading : plan.labels[MESH_DOCKER_SOCKET_LABEL] && full;
    if (!paths || !Array.isArray(given)) return plan;
    await inTurn(() => provide(paths));
    const Mounts = given.map((mount) =>
      isDockerSocket(mount) ? { ...mount, Source: paths.mounted } : mount,
    );
    return { ...plan, options: { ...plan.options, HostConfig: { ...plan.options.HostConfig, Mounts } } };
  };
}

async function withEngineSocket(plan: ContainerPlan): Promise<ContainerPlan> {
  if (!asksReadOnlySocket(plan.labels)) return plan;
  throw new DockerFailed(
    'a read-only docker.sock needs an engine on the same machine as the agent (--engine unix://...)',
  );
}

/** The error code of connecting to a socket; undefined if something listens there. */
async function faultOf(path: string): Promise<string | undefined> {
  let probe: Socket | undefined;
  try {
    probe = connect(unixSocketAddress(path));
    await once(probe, 'connect');
    return undefined;
  } catch (error) {
    return stringField(error, 'code');
  } finally {
    probe?.destroy();
  }
}

/** Starts the relay so that it outlives the agent. */
const launchRelay = (
  connection: DockerApi,
  { mounted, agent }: RelaySocketPaths,
  ms: number,
): Promise<void> =>
  launchDetached(connection, 'shoal-socket', ['--max-semi-space-size=1', RELAY, mounted, agent], ms);
