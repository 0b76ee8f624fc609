import type {
  Confinement,
  EngineEvent,
  EngineInfo,
  ObservedContainer,
} from '../../../protocol/base/engine.ts';
import { settledWithin } from '../../base/waiting.ts';
import { openCallers } from './callers.ts';
import type { Engine, EngineSetup } from './contract.ts';
import { pathsOfImage } from './docker/anonymous.ts';
import { checkLogin } from './docker/check-login.ts';
import { type Connection, connectDocker, type DockerTarget } from './docker/connection.ts';
import { containerFor, dockerCopy } from './docker/copy.ts';
import { dockerCounters } from './docker/counters.ts';
import { dialDocker } from './docker/dial.ts';
import { dockerEndpoint } from './docker/endpoint.ts';
import type { DockerEvent } from './docker/events.ts';
import { dockerExec } from './docker/exec.ts';
import { dockerFolders } from './docker/folders.ts';
import { type Freezes, volumeFreezes } from './docker/freezes.ts';
import { hostNames } from './docker/host-names.ts';
import { makePresent } from './docker/image.ts';
import { imageData } from './docker/image-data.ts';
import { readTraits } from './docker/info.ts';
import { expectStaying } from './docker/leaving.ts';
import { dockerListening } from './docker/listening.ts';
import { logLimiter } from './docker/log-limit.ts';
import { dockerLogs } from './docker/logs.ts';
import { meshSocket } from './docker/mesh-socket/mount.ts';
import { dockerObserver, type Observer } from './docker/observe.ts';
import { puller } from './docker/pull.ts';
import { startContainer } from './docker/start.ts';
import { stopContainer } from './docker/stop.ts';
import { tagReader } from './docker/tags.ts';
import { dockerUsage } from './docker/usage.ts';
import { listVolumes, removeVolume, volumeFolder } from './docker/volumes.ts';
import { watchDocker } from './docker/watch.ts';
import { guardStarts, listWriters } from './docker/writers.ts';
import { FolderBook } from './folder-book.ts';
import { usageReader } from './host-usage.ts';
import { type Driver, operations } from './operations.ts';
import { reporter } from './reporter.ts';

/** A container whose first process was killed has ended after this time. */
const DYING_MS = 3_000;

function connect(target: DockerTarget, { owner, timing }: EngineSetup) {
  const connection = connectDocker(target);
  const observer = dockerObserver(connection, owner, timing.callMs, timing.busyMs);
  const logLimit = logLimiter(connection, `shoal-log-probe-${owner.host}`, timing.createMs);
  return { connection, observer, logLimit, owner, timing, target };
}

const measurements = ({ connection, observer }: ReturnType<typeof connect>, log: EngineSetup['log']) => ({
  usage: usageReader(),
  containerUsage: () => dockerUsage(connection, observer),
  listening: dockerListening(connection, observer),
  counters: dockerCounters(connection, log),
});

/** Opens a Docker engine that listens on a socket. */
export function openDocker(target: DockerTarget, setup: EngineSetup): Engine {
  const { owner, log, timing, pausedFile, logins } = setup;
  const base = connect(target, setup);
  const { connection, observer } = base;
  const closing = new AbortController();
  const freezes = volumeFreezes({ ...base, file: pausedFile, closing: closing.signal });
  let listener: (event: EngineEvent) => void = () => undefined;
  let down: string | null = 'it is not connected yet';
  let startId = '';
  let confined: Confinement = {};
  let learning: Promise<unknown> | undefined;
  const events = reporter((event) => {
    if (!closing.signal.aborted) listener(event);
  });

  const staying = () => expectStaying(connection, startId, timing);
  async function list(): Promise<ObservedContainer[]> {
    const [containers] = await Promise.all([observer.list(), learning]);
    await staying();
    return containers.map(freezes.mark);
  }

  const leaveToMesh = hostNames(connection);
  const [book, confinement] = [new FolderBook(setup.foldersFile), () => confined];
  const starter = { ...base, freezes, leaveToMesh, confinement, book, callers: openCallers() };
  const withSocket = meshSocket(connection, target.socketPath, setup, closing.signal);
  const guard = guardStarts(connection, timing.callMs);
  const driver: Driver = {
    outage: () => down,
    pull: imagePuller(connection, setup),
    start: (plan, unwanted) =>
      guard(plan, async () =>
        freezes.during(plan.volumes, startContainer(starter, await withSocket(plan), unwanted)),
      ),
    stop: (op) => stopContainer(connection, observer, op, timing),
    list,
    fence: freezes.fence,
    look: (name) => lookAt(observer, freezes, name),
    traits: () => readTraits(connection, timing.callMs),
  };
  const { perform, observe, lacks } = operations(driver, events, log, timing, closing.signal);

  const hooks = {
    up(info: EngineInfo) {
      down = null;
      startId = info.startId;
      confined = info;
      learning = settledWithin(base.logLimit.learn(), timing.logProbeMs);
      void freezes.resume();
      events.tell({ event: 'up', info });
    },
    down(reason: string) {
      down = reason;
      events.abandonInventory();
      events.tell({ event: 'down', reason });
    },
    inventory: () => events.inventory(list),
    expectStaying: staying,
    event({ action, id, name, signal }: DockerEvent) {
      if (signal !== undefined) return observer.sawSignal(id, signal);
      if (action === 'oom') {
        observer.sawOom(id);
        setTimeout(() => events.runs(name, id) && events.tell({ event: 'oom', name }), DYING_MS).unref();
      }
      if (action === 'destroy') observer.forget(id);
      // A rename changes two names at once. An event for each would make the container seem gone, so list them all.
      if (action === 'rename') perform({ op: 'inventory' });
      else observe(name, action === 'start' ? id : undefined);
    },
  };

  return {
    start(report) {
      listener = report;
      void watchDocker(connection, owner, hooks, timing, closing.signal);
    },
    perform,
    lacks,
    logs: (name, options) => dockerLogs(connection, observer, name, options, timing.callMs),
    endpoint: dockerEndpoint(target, connection, observer, timing.callMs),
    exec: (name, options) => dockerExec(starter, name, options),
    attach: starter.callers.attach,
    checkLogin: (login) => checkLogin(connection, login, timing.callMs),
    readTag: tagReader(connection, timing, logins),
    copy: async (name, options) =>
      dockerCopy(connection, (await observer.ours(name)).id, options, timing.callMs),
    ...imageData(connection, timing),
    ...measurements(base, log),
    volumes: (names, isMeasured, keys) => listVolumes(starter, names, isMeasured, keys),
    unnamedPaths: (image, options) =>
      pathsOfImage({ connection, owner, callMs: timing.callMs }, image, options),
    writers: (names) => listWriters(connection, names, timing.callMs),
    removeVolume: (name) => removeVolume(starter, name),
    folders: dockerFolders(starter),
    volumeFolder: (name, labels) => volumeFolder(connection, name, owner, timing.createMs, labels),
    freezeVolume: freezes.freeze,
    freezeWriters: freezes.freezeWriters,
    isFrozen: observer.pauses.isOurs,
    dial: dialDocker(target),
    docker: {
      target,
      containerFor: (name, copy) => containerFor(connection, observer, name, copy, timing.callMs),
    },
    async close() {
      await settledWithin(freezes.close(), timing.callMs);
      closing.abort();
      connection.close();
    },
  };
}

async function lookAt(observer: Observer, freezes: Freezes, name: string): Promise<ObservedContainer | null> {
  const holder = await observer.find(name);
  return holder.kind === 'ours' ? freezes.mark(holder.container) : null;
}

function imagePuller(connection: Connection, { timing, logins, watchArrival }: EngineSetup): Driver['pull'] {
  const pull = puller(connection, timing, logins, watchArrival);
  return (image, policy, platform) =>
    makePresent(connection, image, timing.callMs, pull, { policy, platform });
}
