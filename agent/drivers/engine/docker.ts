import type {
  EngineConfinement,
  EngineEvent,
  EngineInfo,
  ObservedContainer,
} from '../../../protocol/base/engine.ts';
import { settledWithin } from '../../base/waiting.ts';
import { BindMountLedger } from './bind-mount-ledger.ts';
import { createAttachGate } from './callers.ts';
import type { Engine, EngineSetup } from './contract.ts';
import { checkRegistryLogin } from './docker/check-login.ts';
import { connectDocker, type DockerApi, type DockerTarget } from './docker/connection.ts';
import { dockerCopy, findContainerForCopy } from './docker/copy.ts';
import { dockerCounters } from './docker/counters.ts';
import { dialDocker } from './docker/dial.ts';
import { containerEndpointFinder } from './docker/endpoint.ts';
import type { DockerEvent } from './docker/events.ts';
import { dockerExec } from './docker/exec.ts';
import { dockerBindMounts } from './docker/folders.ts';
import { createDockerFreezer, type DockerFreezer } from './docker/freezes.ts';
import { createHostnameRedirector } from './docker/host-names.ts';
import { ensureImage } from './docker/image.ts';
import { dockerImageMethods } from './docker/image-data.ts';
import { readEngineTraits } from './docker/info.ts';
import { assertSameEngineRun } from './docker/leaving.ts';
import { listeningPortsReader } from './docker/listening.ts';
import { defaultLogLimit } from './docker/log-limit.ts';
import { dockerLogs } from './docker/logs.ts';
import { meshSocketMounter } from './docker/mesh-socket/mount.ts';
import { type DockerObserver, dockerObserver } from './docker/observe.ts';
import { createPuller } from './docker/pull.ts';
import { startDockerContainer } from './docker/start.ts';
import { stopDockerContainer } from './docker/stop.ts';
import { createTagResolver } from './docker/tags.ts';
import { dockerContainerUsage } from './docker/usage.ts';
import { dockerVolumeFolder, listDockerVolumes, removeDockerVolume } from './docker/volumes.ts';
import { watchDocker } from './docker/watch.ts';
import { createSoleWriterGuard, listVolumeWriters } from './docker/writers.ts';
import { hostUsageReader } from './host-usage.ts';
import { createEngineOpRunner, type EngineDriver } from './operations.ts';
import { createEngineEventReporter } from './reporter.ts';

/** A container whose first process was killed has ended after this time. */
const DYING_MS = 3_000;
/** Docker stores the result of a health check a moment after it has reported the end of its command. */
const CHECK_RESULT_MS = 500;

function connect(target: DockerTarget, { owner, timing }: EngineSetup) {
  const connection = connectDocker(target);
  const observer = dockerObserver(connection, owner, timing.callMs, timing.busyMs);
  const logLimit = defaultLogLimit(connection, `shoal-log-probe-${owner.host}`, timing.createMs);
  return { connection, observer, logLimit, owner, timing, target };
}

const measurements = ({ connection, observer }: ReturnType<typeof connect>, log: EngineSetup['log']) => ({
  usage: hostUsageReader(),
  containerUsage: () => dockerContainerUsage(connection, observer),
  listening: listeningPortsReader(connection, observer),
  counters: dockerCounters(connection, log),
});

/** Opens a Docker engine that listens on a socket. */
export function openDocker(target: DockerTarget, setup: EngineSetup): Engine {
  const { owner, log, timing, pausedFile, logins } = setup;
  const base = connect(target, setup);
  const { connection, observer } = base;
  const closing = new AbortController();
  const freezes = createDockerFreezer({ ...base, file: pausedFile, closing: closing.signal });
  let listener: (event: EngineEvent) => void = () => undefined;
  let down: string | null = 'it is not connected yet';
  let startId = '';
  let confined: EngineConfinement = {};
  let learning: Promise<unknown> | undefined;
  const events = createEngineEventReporter((event) => {
    if (!closing.signal.aborted) listener(event);
  });

  const staying = () => assertSameEngineRun(connection, startId, timing);
  async function list(): Promise<ObservedContainer[]> {
    const [containers] = await Promise.all([observer.list(), learning]);
    await staying();
    return containers.map(freezes.mark);
  }

  const leaveToMesh = createHostnameRedirector(connection);
  const [book, confinement] = [new BindMountLedger(setup.foldersFile), () => confined];
  const starter = { ...base, freezes, leaveToMesh, confinement, book, callers: createAttachGate() };
  const withSocket = meshSocketMounter(connection, target.socketPath, setup, closing.signal);
  const guard = createSoleWriterGuard(connection, timing.callMs);
  const driver: EngineDriver = {
    outage: () => down,
    pull: imagePuller(connection, setup),
    start: (plan, unwanted) =>
      guard(plan, async () =>
        freezes.during(plan.volumes, startDockerContainer(starter, await withSocket(plan), unwanted)),
      ),
    stop: (op) => stopDockerContainer(connection, observer, op, timing),
    list,
    fence: freezes.fence,
    look: (name) => lookAt(observer, freezes, name),
    traits: () => readEngineTraits(connection, timing.callMs),
  };
  const { perform, observe, lacks } = createEngineOpRunner(driver, events, log, timing, closing.signal);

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
      if (action === 'exec_die')
        return void setTimeout(() => events.isStarting(name) && observe(name), CHECK_RESULT_MS).unref();
      if (action === 'oom') {
        observer.sawOom(id);
        setTimeout(() => events.runs(name, id) && events.tell({ event: 'oom', name }), DYING_MS).unref();
      }
      if (action === 'destroy') observer.forget(id);
      // A rename changes two names at once. An event for each would make the container seem gone, so list
      // them all.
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
    endpoint: containerEndpointFinder(target, connection, observer, timing.callMs),
    exec: (name, options) => dockerExec(starter, name, options),
    attach: starter.callers.attach,
    checkLogin: (login) => checkRegistryLogin(connection, login, timing.callMs),
    readTag: createTagResolver(connection, timing, logins),
    copy: async (name, options) =>
      dockerCopy(connection, (await observer.ours(name)).id, options, timing.callMs),
    ...dockerImageMethods(connection, timing),
    ...measurements(base, log),
    volumes: (names, isMeasured, keys) => listDockerVolumes(starter, names, isMeasured, keys),
    writers: (names) => listVolumeWriters(connection, names, timing.callMs),
    removeVolume: (name) => removeDockerVolume(starter, name),
    folders: dockerBindMounts(starter),
    volumeFolder: (name, labels, shape) =>
      dockerVolumeFolder(connection, name, owner, timing.createMs, labels, shape),
    freezeVolume: freezes.freeze,
    freezeWriters: freezes.freezeWriters,
    isFrozen: observer.pauses.isOurs,
    dial: dialDocker(target),
    docker: {
      target,
      containerFor: (name, copy) => findContainerForCopy(connection, observer, name, copy, timing.callMs),
    },
    async close() {
      await settledWithin(freezes.close(), timing.callMs);
      closing.abort();
      connection.close();
    },
  };
}

async function lookAt(
  observer: DockerObserver,
  freezes: DockerFreezer,
  name: string,
): Promise<ObservedContainer | null> {
  const holder = await observer.find(name);
  return holder.kind === 'ours' ? freezes.mark(holder.container) : null;
}

function imagePuller(
  connection: DockerApi,
  { timing, logins, watchArrival }: EngineSetup,
): EngineDriver['pull'] {
  const pull = createPuller(connection, timing, logins, watchArrival);
  return (image, policy, platform) =>
    ensureImage(connection, image, timing.callMs, pull, { policy, platform });
}
