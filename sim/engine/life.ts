/** Containers of a simulated engine while they run: they become healthy, end and use ports. */

import type { ContainerPlan, ObservedContainer, PortPlan } from '../../protocol/base/engine.ts';
import { JOINED_CONTAINERS_LABEL } from '../../protocol/base/formats/labels.ts';
import type { Millis } from '../../protocol/base/time.ts';
import { isAnonymousMount } from '../../protocol/model/services/options/mounts.ts';
import { isScratchPath } from '../../protocol/model/volumes/anonymous.ts';
import { declaredAsData } from '../../protocol/model/volumes/anonymous-data.ts';
import { whenAwake } from './calls.ts';
import { observe } from './driver.ts';
import { about, type Container, type EngineModel, imageOf } from './model.ts';

const FIRST_FREE_PORT = 32_768;
const UNHEALTHY_MS = 3_000;

/** The running containers with their real addresses, including those that Docker does not report. */
export const running = (engine: EngineModel): ObservedContainer[] =>
  [...engine.containers.values()]
    .filter(({ seen }) => seen.state === 'running')
    .map(({ seen, sharedAddress }) => (sharedAddress ? { ...seen, address: sharedAddress } : seen));

/** Whether a container on this host accepts connections at that port. */
export const listens = (engine: EngineModel, port: number): boolean =>
  running(engine).some((seen) => seen.ports.some((p) => p.protocol === 'tcp' && p.published === port));

const isChecked = ({ options: { Healthcheck } }: ContainerPlan): boolean =>
  Healthcheck !== undefined && Healthcheck.Test?.[0] !== 'NONE';

export function create(engine: EngineModel, plan: ContainerPlan): Container {
  const { name, claim, ports, options } = plan;
  const id = `${engine.info.startId}-${++engine.created}`;
  const grace = options.StopTimeout === undefined ? {} : { stopGraceMs: options.StopTimeout * 1000 };
  const { means, volumes } = imageOf(engine, plan.image);
  const image = means ? { image: means } : {};
  const seen: ObservedContainer = {
    id,
    name,
    claim,
    ...image,
    state: 'created',
    health: 'none',
    ports,
    ...grace,
    ...anonymousOf(plan, volumes),
    hostname: options.Hostname ?? id,
    ...(plan.labels[JOINED_CONTAINERS_LABEL] && { joined: plan.labels[JOINED_CONTAINERS_LABEL] }),
  };
  const container = { plan, seen, run: 1, isSick: false, isPaused: false, failedFirst: false };
  for (const { volume } of seen.unnamed ?? [])
    if (!engine.volumes.has(volume)) engine.volumes.set(volume, engine.world.now());
  engine.containers.set(name, container);
  return container;
}

const livePathsOf = ({ inodes }: EngineModel, { files = [] }: ContainerPlan) =>
  files.flatMap(({ version, livePath: path }) =>
    path === undefined ? [] : { version, path, inode: inodes.has(path) ? inodes.get(path)! : '' },
  );

/** Mounts without a source get anonymous volumes, and so do the paths that the image declares. */
function anonymousOf(
  { name, options, unnamed: plan }: ContainerPlan,
  declared: readonly string[],
): Pick<ObservedContainer, 'unnamed'> {
  const mounts = options.HostConfig?.['Mounts'];
  const ofImage = declared.map((Target) => ({ Type: 'volume', Target }));
  const anonymous = [...(Array.isArray(mounts) ? mounts : []), ...ofImage].filter(isAnonymousMount).map(
    (mount, at) =>
      plan?.inherited.find(({ path }) => path === mount.Target) ?? {
        path: mount.Target,
        volume: `${name}.${at}`,
        isKept: plan?.mayKeep === true && (declaredAsData(mount) ?? !isScratchPath(mount.Target)),
      },
  );
  return anonymous.length > 0 ? { unnamed: anonymous } : {};
}

/** Returns why the container cannot be started now, or null. */
export function refusalOf(engine: EngineModel, { plan }: Container): string | null {
  const taken = plan.ports.find((port) => port.published > 0 && isTaken(engine, port));
  if (taken) return `port ${taken.published}/${taken.protocol} is taken by another container`;
  const { Devices, NanoCpus = 0 } = plan.options.HostConfig ?? {};
  const device = Array.isArray(Devices) && Devices.find((one) => engine.lacks.has(`path:${one.PathOnHost}`));
  if (device) return `this host has no ${device.PathOnHost}`;
  if (Number(NanoCpus) > engine.info.nanoCpus) return 'the CPU limit is above the number of cores';
  return imageOf(engine, plan.image).refusal;
}

/** The facts about a container that stay the same when it starts or ends. */
const lasting = ({
  id,
  name,
  claim,
  image,
  stopGraceMs,
  joined,
  unnamed,
  hostname = id,
}: ObservedContainer) => ({
  hostname,
  id,
  name,
  claim,
  ...(image === undefined ? {} : { image }),
  ...(stopGraceMs === undefined ? {} : { stopGraceMs }),
  ...(joined === undefined ? {} : { joined }),
  ...(unnamed === undefined ? {} : { unnamed }),
});

/** The overlay address of the container whose network this one uses (rule C40). */
function sharedAddressOf({ containers }: EngineModel, { options }: ContainerPlan): string | undefined {
  const [mode, name = ''] = String(options.HostConfig?.['NetworkMode']).split(':');
  return mode === 'container' ? containers.get(name)?.plan.attach?.address : undefined;
}

export function launch(engine: EngineModel, container: Container): void {
  container.isStartedByHand = false;
  const { plan } = container;
  const serial = ++engine.created;
  const address = plan.attach?.address ?? `172.17.${serial >> 8}.${serial & 255}`;
  const stale = container.seen.state === 'exited' ? imageOf(engine, plan.image).whenReused : null;
  container.run += 1;
  container.sharedAddress = sharedAddressOf(engine, plan);
  container.seen = {
    ...lasting(container.seen),
    state: 'running',
    health: isChecked(plan) ? 'starting' : 'none',
    ...(container.sharedAddress === undefined && { address }),
    ...(plan.files && { livePaths: livePathsOf(engine, plan) }),
    ports: plan.ports.map((port) => ({
      ...port,
      ...addressOf(plan, port),
      published: port.published || freePort(engine, serial),
    })),
  };
  const { exitMs, exitCode, isOutOfMemory } = imageOf(engine, plan.image);
  if (exitMs !== null)
    later(engine, container, exitMs, () => end(engine, container, exitCode, isOutOfMemory));
  if (typeof stale === 'number')
    later(engine, container, REFUSAL_MS, () => end(engine, container, stale, false));
  if (stale === 'hangs') container.isSick = true;
  probe(engine, container);
  if (stale === null) openPorts(engine, container);
  else if (imageOf(engine, plan.image).listens) container.seen.listening = [];
}

/** A program takes this long to find a stale pid file. */
const REFUSAL_MS = 100;

function openPorts(engine: EngineModel, container: Container): void {
  const opened = imageOf(engine, container.plan.image).listens;
  if (!opened) return;
  container.seen.listening = [];
  later(engine, container, opened.afterMs, () => {
    container.seen.listening = opened.ports;
    observe(engine, container.seen.name);
  });
}

/** The only address at which Docker would open this port, if the plan names one. */
function addressOf(
  { options }: ContainerPlan,
  { target, protocol, published }: PortPlan,
): { address?: string } {
  const bindings: { HostIp: string; HostPort: string }[] | undefined = Object(
    options.HostConfig?.['PortBindings'],
  )[`${target}/${protocol}`];
  const bound = bindings?.find(({ HostPort }) => Number(HostPort) === published);
  return bound && bound.HostIp !== '0.0.0.0' ? { address: bound.HostIp } : {};
}

/** Runs the first health checks after a start or a pause. */
function probe(engine: EngineModel, container: Container): void {
  if (!isChecked(container.plan)) return;
  const { healthyMs } = imageOf(engine, container.plan.image);
  later(engine, container, healthyMs ?? UNHEALTHY_MS, () =>
    whenAwake(engine, () => setHealth(engine, container, healthyMs === null || container.isSick)),
  );
}

export function setHealth(engine: EngineModel, container: Container, isSick: boolean): void {
  const { plan, seen, isPaused } = container;
  if (seen.state !== 'running' || !isChecked(plan) || isPaused) return;
  show(container, isSick);
  if (isSick) container.seen.probe = imageOf(engine, plan.image).probe;
  else delete container.seen.probe;
  observe(engine, seen.name);
}

/**
 * Pauses a container or lets it go on. The engine does not check a paused container, and reports it as
 * unhealthy.
 */
export function setPaused(engine: EngineModel, container: Container, isPaused: boolean): void {
  if (container.seen.state !== 'running' || container.isPaused === isPaused) return;
  container.isPaused = isPaused;
  if (!isPaused) probe(engine, container);
  else if (isChecked(container.plan)) show(container, true);
  observe(engine, container.seen.name);
}

function show(container: Container, isSick: boolean): void {
  container.seen.health = isSick ? 'unhealthy' : 'healthy';
  container.failedFirst ||= isSick;
}

function later(engine: EngineModel, container: Container, ms: Millis, act: () => void): void {
  const { run } = container;
  engine.world.after(about(engine, ms), () => {
    if (container.run === run && engine.containers.get(container.seen.name) === container) act();
  });
}

/** Marks the container as ended. It then shows the ports that it was created with. */
export function end(engine: EngineModel, container: Container, exitCode: number, oomKilled = false): void {
  const { plan, seen } = container;
  const health = isChecked(plan) ? 'unhealthy' : 'none';
  const { lastLine } = imageOf(engine, plan.image);
  container.run += 1;
  container.isPaused = false;
  container.isFenced = false;
  container.failedFirst ||= engine.isUp;
  if (!engine.stopped.has(seen.name)) engine.died += 1;
  container.seen = {
    ...lasting(seen),
    state: 'exited',
    health,
    ports: plan.ports,
    exitCode,
    oomKilled,
    endedAt: engine.world.now(),
    ...(lastLine !== null && { lastLine }),
    ...(seen.probe !== undefined && { probe: seen.probe }),
  };
  observe(engine, seen.name);
}

const keyOf = ({ protocol, published }: PortPlan): string => `${published}/${protocol}`;
const portsInUse = (engine: EngineModel): string[] => [
  ...[...engine.foreign.values()].flat().map((port) => `${port}/tcp`),
  ...running(engine).flatMap((seen) => seen.ports.map(keyOf)),
];
const isTaken = (engine: EngineModel, port: PortPlan): boolean => portsInUse(engine).includes(keyOf(port));

function freePort(engine: EngineModel, serial: number): number {
  const used = new Set(portsInUse(engine).map((key) => Number.parseInt(key, 10)));
  let port = FIRST_FREE_PORT + (serial % 20_000);
  while (used.has(port)) port += 1;
  return port;
}
