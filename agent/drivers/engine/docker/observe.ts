import type { Healthcheck } from '../../../../protocol/base/contract/spec.ts';
import type { ObservedContainer, ObservedPort } from '../../../../protocol/base/engine.ts';
import {
  CONTAINER_NAME_LABEL,
  GIVEN_START_PERIOD_LABEL,
  HOST_ID_LABEL,
} from '../../../../protocol/base/formats/labels.ts';
import { semaphore } from '../../../base/semaphore.ts';
import { failedHealthcheckText } from '../last-words.ts';
import {
  areLabelsFromImage,
  type ContainerOwner,
  claimFromLabels,
  isOurContainer,
  joinedAndCheckFromLabels,
  type Labels,
} from '../owner.ts';
import { signalNumber } from '../process/group.ts';
import { borrowsAnonymousVolume, type InspectedMounts, listAnonymousVolumes } from './anonymous.ts';
import { type DockerApi, DockerFailed, isStatus } from './connection.ts';
import { IMAGE_INFO_CACHE_MS, inspectImage } from './image.ts';
import { lastLogLineReader } from './last-line.ts';
import { type InspectedProcess, type MainProcess, mainProcessOf } from './main-process.ts';
import { type PrePauseHealth, trackPrePauseHealth } from './pauses.ts';

type Networks = Record<string, { IPAddress: string }>;
type Bindings = Record<string, { HostIp?: string; HostPort?: string }[] | null> | null | undefined;

/** The fields that are read from Docker's description of a container. */
interface Inspected {
  Id: string;
  Name: string;
  /** id of the image */
  Image: string;
  Created?: string;
  State: {
    Status: string;
    StartedAt?: string;
    ExitCode: number;
    OOMKilled: boolean;
    FinishedAt: string;
    Health?: Health;
  };
  Config: {
    Hostname?: string;
    Labels: Labels | null;
    Healthcheck?: Healthcheck | null;
    Shell?: string[] | null;
    StopSignal?: string;
    StopTimeout?: number | null;
  };
  HostConfig: { PortBindings: Bindings; Dns?: string[] | null } & InspectedMounts['HostConfig'];
  Mounts?: InspectedMounts['Mounts'];
  NetworkSettings: { Networks: Networks; Ports: Bindings };
}

interface Health {
  Status: string;
  /** results of the last health checks, oldest first */
  Log?: { Start: string; ExitCode: number; Output: string }[] | null;
}

/** The fields that are read from Docker's list of containers. */
interface Listed {
  Id: string;
  Names: string[];
  ImageID: string;
  Labels: Labels;
  State: string;
  Status: string;
  Ports: { IP?: string; PrivatePort: number; PublicPort?: number; Type: string }[];
  NetworkSettings?: { Networks: Networks };
}

/** The holder of a container name: nobody, a container that is not ours, or one of ours. */
export type ContainerNameHolder =
  { kind: 'absent' } | { kind: 'foreign' } | { kind: 'ours'; container: ObservedContainer };

export interface DockerObserver {
  find(name: string): Promise<ContainerNameHolder>;
  /** one of our containers; rejects with one line if it does not exist */
  ours(name: string): Promise<ObservedContainer>;
  /** all our containers, whatever their state */
  list(): Promise<ObservedContainer[]>;
  /** remembers an out-of-memory event, since some engines do not show it later */
  sawOom(id: string): void;
  sawSignal(id: string, signal: number): void;
  forget(id: string): void;
  /** containers that shoal itself has paused */
  pauses: PrePauseHealth;
  /** the main processes by container id, as they were last seen */
  mains: ReadonlyMap<string, MainProcess>;
}

const LOOKS_AT_ONCE = 16;

export function dockerObserver(
  connection: DockerApi,
  owner: ContainerOwner,
  callMs: number,
  listMs = callMs,
): DockerObserver {
  const oomKilled = new Set<string>();
  const signals = new Map<string, Set<number>>();
  const mains = new Map<string, MainProcess>();
  const lastLines = lastLogLineReader(connection);
  const pauses = trackPrePauseHealth();
  const looks = semaphore(LOOKS_AT_ONCE, callMs);

  async function find(name: string): Promise<ContainerNameHolder> {
    try {
      const found = await connection.call<Inspected & InspectedProcess>(
        `show container ${name}`,
        callMs,
        (docker) => docker.getContainer(name).inspect(),
      );
      // The engine also accepts an id prefix as a name.
      if (found.Name !== `/${name}`) return { kind: 'absent' };
      const labels = found.Config.Labels ?? {};
      if (!isOurContainer(owner, labels)) return { kind: 'foreign' };
      if (labels[CONTAINER_NAME_LABEL] !== name && areLabelsFromImage(labels, await labelsOf(found.Image)))
        return { kind: 'foreign' };
      mains.set(found.Id, mainProcessOf(found));
      const container = await lastLines.add(toObservedContainer(found, oomKilled.has(found.Id)));
      const lastCheck = found.State.Health?.Log?.at(-1);
      const checkedAt = Date.parse(lastCheck?.Start ?? '') || 0;
      container.health = pauses.healthOf(found.Id, container.health, checkedAt);
      if (container.health === 'starting' && lastCheck?.ExitCode) container.checkFailedAt = checkedAt;
      if (found.State.Status === 'paused' && !pauses.isOurs(found.Id)) container.isPaused = true;
      if (container.state === 'exited' && hasStopSignal(found, signals.get(found.Id)))
        container.isInterrupted = true;
      if (found.Config.Hostname) container.hostname = found.Config.Hostname;
      container.image = { id: found.Image, digests: await digestsOf(found.Image) };
      const anonymous = await listAnonymousVolumes({ connection, owner, callMs }, found);
      if (anonymous.length > 0) container.unnamed = anonymous;
      if (borrowsAnonymousVolume(found)) container.borrowsData = true;
      return { kind: 'ours', container };
    } catch (err) {
      if (isStatus(err, 404)) return { kind: 'absent' };
      throw err;
    }
  }

  /** Returns the labels of an image, or none if it was removed while its containers still exist. */
  const labelsOf = async (image: string): Promise<Labels> =>
    (await inspectImage(connection, image, callMs))?.Config?.Labels ?? {};

  /** Returns the digests of an image. They are cached only briefly, since a push or a pull may add some. */
  async function digestsOf(image: string): Promise<string[]> {
    const found = await inspectImage(connection, image, callMs, IMAGE_INFO_CACHE_MS);
    return [...new Set(found?.RepoDigests?.map((name) => name.split('@')[1] ?? ''))];
  }

  async function ours(name: string): Promise<ObservedContainer> {
    const holder = await find(name);
    if (holder.kind === 'ours') return holder.container;
    throw new DockerFailed(`there is no container ${name} of this mesh on this host`, 404);
  }

  async function list(): Promise<ObservedContainer[]> {
    const filters = JSON.stringify({ label: [`${HOST_ID_LABEL}=${owner.host}`] });
    const listed = await connection.call<Listed[]>('list containers', listMs, (docker) =>
      docker.listContainers({ all: true, filters }),
    );
    const ours = listed.filter((container) => isOurContainer(owner, container.Labels));
    const found = await Promise.all(ours.map((container) => looks.run(() => inspectListed(container))));
    return found.filter((container) => container !== null);
  }

  /**
   * The list has no exit codes, so each container is inspected too. A failed inspect must not hide the other
   * containers.
   */
  async function inspectListed(listed: Listed): Promise<ObservedContainer | null> {
    try {
      const found = await find(nameOf(listed));
      return found.kind === 'ours' ? found.container : null;
    } catch {
      const { ImageID: id } = listed;
      return { ...fromListed(listed), image: { id, digests: await digestsOf(id).catch(() => []) } };
    }
  }

  return {
    find,
    ours,
    list,
    sawOom: (id) => void oomKilled.add(id),
    sawSignal: (id, signal) => void signals.set(id, new Set(signals.get(id)).add(signal)),
    forget(id) {
      signals.delete(id);
      oomKilled.delete(id);
      mains.delete(id);
      lastLines.forget(id);
      pauses.forget(id);
    },
    pauses,
    mains,
  };
}

/**
 * True if the container was sent its stop signal or SIGTERM. Other signals, such as HUP, only ask a program
 * to reload.
 */
const hasStopSignal = ({ Config }: Inspected, sent: ReadonlySet<number> | undefined): boolean =>
  sent !== undefined && [Config.StopSignal, 'SIGTERM'].some((name) => sent.has(signalNumber(name)));

export function toObservedContainer(found: Inspected, oomSeen: boolean): ObservedContainer {
  const { State, NetworkSettings, Config } = found;
  const state = stateOf(State.Status);
  const container: ObservedContainer = {
    id: found.Id,
    name: found.Name.slice(1),
    claim: claimFromLabels(Config.Labels ?? {}),
    ...joinedAndCheckFromLabels(Config.Labels ?? {}),
    state,
    health: healthOf(State.Health?.Status),
    ports: publishedPorts(found),
  };
  const probe = probeOf(State.Health, state === 'exited');
  if (probe) container.probe = probe;
  if (Config.Healthcheck) container.healthcheck = originalHealthcheck(Config.Healthcheck, Config.Labels);
  if (Config.Shell?.length) container.shell = Config.Shell;
  if (typeof Config.StopTimeout === 'number') container.stopGraceMs = Config.StopTimeout * 1000;
  if (found.HostConfig.Dns?.length) container.resolvers = found.HostConfig.Dns;
  const address = addressIn(NetworkSettings.Networks);
  // After a crash, Docker still shows addresses of containers that ended with it.
  if (address && state === 'running') container.address = address;
  if (state !== 'exited') return container;
  const oom = State.OOMKilled || oomSeen;
  return {
    ...container,
    exitCode: State.ExitCode,
    oomKilled: oom,
    endedAt: Date.parse(State.FinishedAt) || 0,
  };
}

/**
 * Returns the health check without the start period and interval that shoal 0.7 added to the containers of an
 * update.
 */
function originalHealthcheck(check: Healthcheck, labels: Labels | null): Healthcheck {
  const period = Number(labels?.[GIVEN_START_PERIOD_LABEL]);
  if (!Number.isInteger(period)) return check;
  const { StartPeriod, StartInterval, ...others } = check;
  return period > 0 ? { ...others, StartPeriod: period } : others;
}

/**
 * Reads a container from the list alone. `Status` reads like "Up 3 minutes (unhealthy)" or "Exited (137) 2
 * seconds ago".
 */
function fromListed(listed: Listed): ObservedContainer {
  const container: ObservedContainer = {
    id: listed.Id,
    name: nameOf(listed),
    claim: claimFromLabels(listed.Labels),
    ...joinedAndCheckFromLabels(listed.Labels),
    state: stateOf(listed.State),
    health: healthOf(listed.Status.match(/\((?:health: )?(starting|healthy|unhealthy)\)/)?.[1]),
    ports: listedPorts(listed),
  };
  const address = addressIn(listed.NetworkSettings?.Networks);
  if (address && container.state === 'running') container.address = address;
  const exitCode = listed.Status.match(/^Exited \((\d+)\)/)?.[1];
  return exitCode === undefined ? container : { ...container, exitCode: Number(exitCode) };
}

const nameOf = (listed: Listed): string => (listed.Names[0] ?? '').replace(/^\//, '');

function stateOf(status: string): ObservedContainer['state'] {
  if (status === 'created') return 'created';
  // Paused and restarting containers have processes; "removing" and "dead" containers have none.
  return status === 'running' || status === 'paused' || status === 'restarting' ? 'running' : 'exited';
}

function healthOf(status: string | undefined): ObservedContainer['health'] {
  return status === 'starting' || status === 'healthy' || status === 'unhealthy' ? status : 'none';
}

/** The lowest exit code that comes from the system instead of the command. Signals give higher codes. */
const CANNOT_RUN = 126;

/**
 * Output of the last failed health check. Paused and ended containers are unhealthy too, although their last
 * check may have succeeded.
 */
function probeOf(health: Health | undefined, hasEnded: boolean): string | undefined {
  const { ExitCode = 0 } = health?.Log?.at(-1) ?? {};
  // A check that was killed or could not start most likely ran while its container was exiting, so use the
  // previous check.
  const isCutShort = hasEnded && (ExitCode < 0 || ExitCode >= CANNOT_RUN);
  const last = health?.Log?.at(isCutShort ? -2 : -1);
  return health?.Status === 'unhealthy' && last && last.ExitCode !== 0
    ? failedHealthcheckText(last.Output, last.ExitCode)
    : undefined;
}

function addressIn(networks: Networks | undefined): string | undefined {
  return Object.values(networks ?? {}).find((network) => network.IPAddress)?.IPAddress;
}

/** Returns the published ports. A stopped container has none, so its configured ports are returned. */
function publishedPorts(found: Inspected): ObservedPort[] {
  const bound = portsIn(found.NetworkSettings.Ports);
  return bound.length > 0 ? bound : portsIn(found.HostConfig.PortBindings);
}

/**
 * Docker may choose a different port for each host address, and lists them in changing order. So sort, and
 * take the first IPv4 binding.
 */
function portsIn(bindings: Bindings): ObservedPort[] {
  return Object.entries(bindings ?? {}).flatMap(([key, bound]) => {
    const [target, protocol] = key.split('/');
    const sorted = bound?.toSorted((a, b) => ((a.HostIp ?? '') < (b.HostIp ?? '') ? -1 : 1));
    const binding = sorted?.find(({ HostIp }) => !HostIp?.includes(':')) ?? sorted?.[0];
    if (!binding || (protocol !== 'tcp' && protocol !== 'udp')) return [];
    const published = Number(binding.HostPort || 0);
    return [{ protocol, target: Number(target), published, ...addressOf(binding.HostIp) }];
  });
}

/** Empty for all IPv4 addresses. A port at `::` alone is closed to other hosts, which use IPv4. */
const addressOf = (text = ''): { address?: string } =>
  ['', '0.0.0.0'].includes(text) ? {} : { address: text };

function listedPorts(listed: Listed): ObservedPort[] {
  return listed.Ports.flatMap(({ IP, Type, PrivatePort, PublicPort }) => {
    if (!PublicPort || IP?.includes(':') || (Type !== 'tcp' && Type !== 'udp')) return [];
    return [{ protocol: Type, target: PrivatePort, published: PublicPort, ...addressOf(IP) }];
  });
}
