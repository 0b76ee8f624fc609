/** Reads, stops and starts the containers of a Compose project on this host's Docker Engine. */
import type { Container } from 'dockerode';
import { CLAIM_LABEL } from '../../../protocol/base/formats/labels.ts';
import { STACK_LABEL } from '../../../protocol/base/formats/spec.ts';
import type { ComposeContainer } from '../../../protocol/model/volumes/compose-project.ts';
import { type PortSocket, portHolderText, socketsAt } from '../../base/system/port-holder.ts';
import { type DockerApi, isStatus } from '../../drivers/engine/docker/connection.ts';
import { hasProcesses, withTrueStates } from '../../drivers/engine/docker/listed.ts';
import { ENGINE_TIMING } from '../../drivers/engine/timing.ts';

const LABEL = 'com.docker.compose';
/** Docker's default for the time between the stop signal and the kill. */
const STOP_SECONDS = 10;

interface Listed {
  Id: string;
  State: string;
  Labels: Record<string, string>;
}

interface Inspected {
  Id: string;
  Name: string;
  Image: string;
  State: { Running: boolean; Health?: { Status: string } };
  Config: { Hostname?: string; Labels: Record<string, string>; StopTimeout?: number | null };
  HostConfig: {
    RestartPolicy: ComposeContainer['policy'];
    PortBindings?: Record<string, { HostIp?: string; HostPort?: string }[] | null> | null;
  };
  Mounts: { Type: string; Name?: string; Source: string; Destination: string; RW: boolean }[] | null;
}

/**
 * Counts containers on one host: the project's running ones, all of the project's, and the tasks of the stack
 * that have not ended.
 */
export interface ComposeCounts {
  running: number;
  all: number;
  tasks: number;
}

/** Two labels are needed: an image that Compose has built gives the project's label to all its containers. */
const ofProject = (stack: string): string[] => [`${LABEL}.project=${stack}`, `${LABEL}.oneoff`];

const list = (docker: DockerApi, label: string[]): Promise<Listed[]> =>
  docker.call('list containers', ENGINE_TIMING.callMs, (docker) =>
    docker.listContainers({ all: true, filters: JSON.stringify({ label }) }),
  );

/** Leaves out shoal's tasks, which may inherit both labels from their image. */
const listProject = async (docker: DockerApi, stack: string): Promise<Listed[]> =>
  (await list(docker, ofProject(stack))).filter((one) => !(CLAIM_LABEL in Object(Object(one).Labels)));

export async function composeCounts(docker: DockerApi | null, stack: string): Promise<ComposeCounts> {
  if (!docker) return { running: 0, all: 0, tasks: 0 };
  const corrected = (listed: Listed[]) => withTrueStates(docker, listed, ENGINE_TIMING.callMs);
  const [own, tasks] = await Promise.all([
    listProject(docker, stack).then(corrected),
    list(docker, [`${STACK_LABEL}=${stack}`, CLAIM_LABEL]).then(corrected),
  ]);
  return {
    running: own.filter(hasProcesses).length,
    all: own.length,
    tasks: tasks.filter(({ State }) => State !== 'exited' && State !== 'dead').length,
  };
}

/** Null: the container is gone. */
const inspect = (docker: DockerApi, id: string): Promise<Inspected | null> =>
  docker
    .call<Inspected>('show a container', ENGINE_TIMING.callMs, (docker) => docker.getContainer(id).inspect())
    .catch((error) => (isStatus(error, 404) ? null : Promise.reject(error)));

export async function readComposeContainers(docker: DockerApi, stack: string): Promise<ComposeContainer[]> {
  const listed = await listProject(docker, stack);
  const found = await Promise.all(listed.map(({ Id }) => inspect(docker, Id)));
  return found.flatMap((one) => (one ? containerOf(one) : [])).sort((a, b) => a.name.localeCompare(b.name));
}

function containerOf({ Id, Name, Image, State, Config, HostConfig, Mounts }: Inspected): ComposeContainer {
  const label = (key: string): string => Config.Labels[`${LABEL}.${key}`] ?? '';
  return {
    id: Id,
    name: Name.slice(1),
    service: label('service'),
    number: Number(label('container-number')) || 1,
    isOneOff: label('oneoff') === 'True',
    isRunning: State.Running,
    imageId: Image,
    hostname: Config.Hostname,
    policy: HostConfig.RestartPolicy,
    stopSeconds: Config.StopTimeout ?? null,
    folder: label('project.working_dir') || undefined,
    // The label reads `db:service_healthy:false,cache:service_started:false`.
    needs: label('depends_on')
      .split(',')
      .flatMap((dependency) => dependency.split(':')[0] || []),
    data: (Mounts ?? [])
      .filter(({ Type, RW }) => RW && (Type === 'volume' || Type === 'bind'))
      .map(({ Name: volume, Source, Destination }) => ({ source: volume || Source, target: Destination })),
  };
}

type Target = Pick<ComposeContainer, 'id' | 'name'>;

/** Status 304 says that the container is in that state already. */
const change = (
  connection: DockerApi,
  what: string,
  { id, name }: Target,
  ms: number,
  act: (container: Container) => Promise<unknown>,
) =>
  connection
    .call(`${what} container ${name}`, ms, (docker) => act(docker.getContainer(id)))
    .catch((error) => (isStatus(error, 304) ? null : Promise.reject(error)));

export const setRestartPolicy = (docker: DockerApi, container: Target, policy: ComposeContainer['policy']) =>
  change(docker, 'update', container, ENGINE_TIMING.createMs, (one) =>
    one.update({
      RestartPolicy: { ...policy, Name: policy.Name || 'no' },
    }),
  );

/** The engine uses the container's own stop signal and grace period. */
export const stopComposeContainer = (docker: DockerApi, container: ComposeContainer) =>
  change(
    docker,
    'stop',
    container,
    Math.max(0, container.stopSeconds ?? STOP_SECONDS) * 1000 + ENGINE_TIMING.removeMs,
    (one) => one.stop(),
  );

export const startComposeContainer = (docker: DockerApi, container: Target) =>
  change(docker, 'start', container, ENGINE_TIMING.startMs, (one) => one.start());

/**
 * Throws while a program has a port of a stopped container. Some versions of Docker 29 delete the network
 * of a container whose start fails at a port, and then start it without one.
 */
export async function expectPortsFree(docker: DockerApi, { id }: Pick<Target, 'id'>): Promise<void> {
  const found = await inspect(docker, id);
  if (!found || found.State.Running) return;
  for (const [target, bindings] of Object.entries(found.HostConfig.PortBindings ?? {})) {
    const protocol = target.endsWith('/udp') ? 'udp' : 'tcp';
    for (const { HostIp, HostPort } of bindings ?? []) {
      const [wanted, port] = [HostIp || '0.0.0.0', Number(HostPort)];
      const isBlocking = ({ address }: PortSocket): boolean =>
        address !== undefined && (address === wanted || [address, wanted].includes('0.0.0.0'));
      if ((await socketsAt(protocol, port)).some(isBlocking))
        throw new Error(
          `port ${port}/${protocol} is taken by ${await portHolderText(protocol, port, isBlocking)}`,
        );
    }
  }
}

export const isHealthStarting = async (docker: DockerApi, { id }: Target): Promise<boolean> =>
  (await inspect(docker, id))?.State.Health?.Status === 'starting';
