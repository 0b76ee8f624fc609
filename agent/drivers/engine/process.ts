import { platform } from 'node:os';
import { resolve } from 'node:path';
import type { EngineEvent } from '../../../protocol/base/engine.ts';
import { oneLineOf } from '../../base/system/error-text.ts';
import { createBackoff, delay } from '../../base/waiting.ts';
import { createAttachGate } from './callers.ts';
import type { Engine, EngineLogLine, EngineSetup, LogReadOptions } from './contract.ts';
import { hostUsageReader } from './host-usage.ts';
import { createEngineOpRunner, type EngineDriver } from './operations.ts';
import { processEngineCopy } from './process/copy.ts';
import { processEngineExec } from './process/exec.ts';
import { createProcessFreezer, resumeProcess, signalContainer } from './process/freezes.ts';
import {
  adoptProcesses,
  findOwnProcess,
  listOwnProcesses,
  type ProcessTable,
  startProcessContainer,
  stopProcessContainer,
} from './process/host.ts';
import { dockerArch, processEngineInfo } from './process/identity.ts';
import { processEngineLogs } from './process/logs.ts';
import { createPortAllocator } from './process/ports.ts';
import type { ProcessRecord } from './process/state.ts';
import type { SupervisedProcess } from './process/supervise.ts';
import { processEngineCounters, processEngineUsage } from './process/usage.ts';
import { ensureVolumeFolder, listProcessVolumes, removeProcessVolume } from './process/volumes.ts';
import { createEngineEventReporter } from './reporter.ts';

/**
 * The built-in engine. A container is a process of this host with its own folder below `dir`. Images are only
 * labels, and limits, resolvers and networks have no effect.
 */
export function openProcessEngine(dir: string, { owner, log, timing }: EngineSetup): Engine {
  const closing = new AbortController();
  let listener: (event: EngineEvent) => void = () => undefined;
  let down: string | null = 'it was not started yet';
  let poll: NodeJS.Timeout | undefined;
  const events = createEngineEventReporter((event) => {
    if (!closing.signal.aborted) listener(event);
  });
  const host: ProcessTable = {
    root: resolve(dir),
    owner,
    timing,
    containers: new Map(),
    ports: createPortAllocator(),
    callers: createAttachGate(),
    changed: (name) => observe(name),
  };
  const freezes = createProcessFreezer(host);
  const driver: EngineDriver = {
    outage: () => down,
    pull: async () => undefined,
    async start(plan, unwanted) {
      freezes.refuse(plan);
      return startProcessContainer(host, plan, unwanted);
    },
    stop: (op) => stopProcessContainer(host, op),
    async fence(name, isFrozen) {
      const found = findOwnProcess(host, name);
      if (found) signalContainer(found, isFrozen ? 'SIGSTOP' : 'SIGCONT');
    },
    list: async () => (await listOwnProcesses(host)).map(freezes.mark),
    look: async (name) => findOwnProcess(host, name)?.described().then(freezes.mark) ?? null,
    traits: async () => ({ runtimes: [], os: platform(), arch: dockerArch() }),
  };
  const { perform, observe, lacks } = createEngineOpRunner(driver, events, log, timing, closing.signal);

  /** Opens the folder, and tries again while that fails. Then adopts the containers that run there. */
  async function open(): Promise<void> {
    const pause = createBackoff(timing.reconnectFirstMs, timing.reconnectCeilingMs);
    let told = false;
    // Report later, because the caller of `start` may be in the middle of a step.
    await delay(0, closing.signal);
    while (!closing.signal.aborted) {
      try {
        const info = processEngineInfo(host.root);
        adoptProcesses(host);
        for (const container of host.containers.values()) resumeProcess(container);
        down = null;
        poll = setInterval(checkAdopted, timing.adoptedPollMs).unref();
        events.tell({ event: 'up', info });
        return await events.inventory(driver.list);
      } catch (err) {
        down = `folder ${host.root} cannot be used: ${oneLineOf(err)}`;
        if (!told) events.tell({ event: 'down', reason: down });
        told = true;
      }
      await delay(pause.next(), closing.signal);
    }
  }

  function checkAdopted(): void {
    const adopted = [...host.containers.values()].filter((container) => container.check());
    if (adopted.length === 0) clearInterval(poll);
  }

  const oursOf = (name: string): SupervisedProcess => {
    const container = findOwnProcess(host, name);
    if (container) return container;
    throw new Error(`there is no container ${name} of this mesh on this host`);
  };

  async function* logs(name: string, options: LogReadOptions): AsyncIterable<EngineLogLine> {
    const container = oursOf(name);
    yield* processEngineLogs(container.folder, container.output, options);
  }

  return {
    start(report) {
      listener = report;
      void open();
    },
    perform,
    lacks,
    logs,
    readTag: async () => null,
    checkLogin: async () => ({ unchecked: 'this host pulls no images' }),
    endpoint: async (name, port) => processEndpoint(oursOf(name).stored, port),
    exec: async (name, options) => processEngineExec(oursOf(name), options),
    attach: host.callers.attach,
    copy: async (name, options) => processEngineCopy(oursOf(name), options),
    hasImage: async () => true,
    imageLayers: async () => [],
    layerChains: async () => [],
    saveImage: async () => {
      throw new Error('this engine has no images');
    },
    loadImage: async () => {
      throw new Error('this engine has no images');
    },
    usage: hostUsageReader(),
    containerUsage: () => processEngineUsage(host),
    counters: (containers) => processEngineCounters(host, containers),
    volumes: async (names) => listProcessVolumes(host.root, names),
    async removeVolume(name) {
      freezes.refuseUsed(name);
      removeProcessVolume(host.root, name);
    },
    volumeFolder: async (name, _labels, shape) => ensureVolumeFolder(host.root, name, shape?.parents),
    freezeVolume: freezes.freeze,
    async close() {
      closing.abort();
      clearInterval(poll);
      freezes.close();
      for (const container of host.containers.values()) container.close();
    },
  };
}

/**
 * Returns the address of a process's port. Processes share the host's network, so only its declared ports are
 * accepted (rule A13).
 */
function processEndpoint(
  { name, ports, exitCode }: ProcessRecord,
  port: number,
): { host: string; port: number } {
  if (exitCode !== undefined) throw new Error(`container ${name} is not running`);
  const own = ports.find(({ protocol, target }) => protocol === 'tcp' && target === port);
  if (!own) throw new Error(`a process has no address of its own: add ${port} to the service's \`ports\``);
  return { host: '127.0.0.1', port: own.published };
}
