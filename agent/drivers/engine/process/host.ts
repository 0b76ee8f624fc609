import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { ContainerPlan, ObservedContainer } from '../../../../protocol/base/engine.ts';
import { HOST_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { settledWithin } from '../../../base/waiting.ts';
import type { Caller, Callers } from '../callers.ts';
import type { StopOp } from '../operations.ts';
import {
  BAD_NAME,
  claimOf,
  FOREIGN_NAME,
  isContainerName,
  isOurs,
  type Labels,
  NO_MESH,
  OTHER_CLAIM,
  type Owner,
  ownLabels,
} from '../owner.ts';
import type { Timing } from '../timing.ts';
import { sessionOf } from './attach.ts';
import { NO_TERMINALS } from './exec.ts';
import { isAlive, killRest, signalGroup, signalNumber } from './group.ts';
import { launch } from './launch.ts';
import type { PortBook } from './ports.ts';
import { listFolders, readStatus, readStored, type Stored } from './state.ts';
import { type Supervised, supervise } from './supervise.ts';
import { makeVolumes, mountVariables } from './volumes.ts';

/** The containers of this agent, by name. */
export interface ProcessHost {
  /** folder that contains the folders of all containers */
  root: string;
  owner: Owner;
  timing: Timing;
  containers: Map<string, Supervised>;
  ports: PortBook;
  callers: Callers;
  /** called when the state or health of a container has changed */
  changed(name: string): void;
}

/** SIGKILL works at once, unless the process hangs in the kernel. */
const KILL_MS = 5_000;

/** Adopts the containers that earlier agents of this host started, running or ended. */
export function adoptAll(host: ProcessHost): void {
  for (const folder of listFolders(host.root)) {
    const stored = readStored(folder);
    if (stored?.labels[HOST_LABEL] !== host.owner.host || host.containers.has(stored.name)) continue;
    // An agent that died right after the start could not store the pid.
    const pid = stored.pid ?? readStatus(folder).pid;
    if (pid !== undefined) stored.pid = pid;
    if (stored.exitCode === undefined) host.ports.reserve(stored.ports);
    host.containers.set(stored.name, watch(host, folder, stored, null));
  }
}

function watch(host: ProcessHost, folder: string, stored: Stored, child: Parameters<typeof supervise>[2]) {
  const changed = () => {
    if (stored.exitCode !== undefined) host.ports.release(stored.ports);
    host.changed(stored.name);
  };
  return supervise(folder, stored, child, changed, host.timing);
}

/**
 * Starts a process, or adopts a running process with the same name and claim. On failure it throws one line and
 * leaves nothing behind.
 */
export async function startProcess(
  host: ProcessHost,
  plan: ContainerPlan,
  unwanted: () => boolean,
): Promise<ObservedContainer> {
  const { owner } = host;
  const mesh = owner.mesh();
  if (mesh === null) throw new Error(NO_MESH);
  if (!isContainerName(plan.name)) throw new Error(BAD_NAME(plan.name));
  if (unwanted()) throw new Error('the task was stopped before it had started');
  const running = await clearName(host, plan);
  if (running) return running;
  const labels = ownLabels(owner, mesh, plan);
  return host.callers.meet(plan, unwanted, (caller) => startNew(host, plan, labels, caller));
}

async function startNew(
  host: ProcessHost,
  plan: ContainerPlan,
  labels: Labels,
  caller: Caller | null,
): Promise<ObservedContainer> {
  if (caller && plan.options.Tty) throw new Error(NO_TERMINALS);
  const { root } = host;
  makeVolumes(root, plan);
  const folder = join(root, plan.name);
  // Variables of the service with the same names win.
  const mounted = { ...plan, env: [...mountVariables(root, plan), ...plan.env] };
  const ports = await host.ports.take(plan.ports);
  try {
    const { stored, child, pipes } = await launch(folder, mounted, labels, ports, caller !== null);
    const container = watch(host, folder, stored, child);
    host.containers.set(plan.name, container);
    // The command has begun, so its start must not fail any more.
    if (caller && pipes) await sessionOf(container, child, pipes).then(caller.resolve, caller.reject);
    return container.observed();
  } catch (err) {
    host.ports.release(ports);
    throw err;
  }
}

/** Frees the name by removing an ended container. Returns a running container that can be adopted. */
async function clearName(host: ProcessHost, plan: ContainerPlan): Promise<ObservedContainer | null> {
  const folder = join(host.root, plan.name);
  const current = host.containers.get(plan.name);
  const stored = current?.stored ?? readStored(folder);
  if (stored && !isOurs(host.owner, stored.labels)) throw new Error(FOREIGN_NAME(plan.name));
  const observed = current?.observed();
  if (observed?.state === 'running') {
    if (observed.claim !== plan.claim) throw new Error(OTHER_CLAIM(plan.name, observed.claim));
    return observed;
  }
  if (!plan.isKept) await discard(host, plan.name, folder);
  else if (observed?.claim !== plan.claim) throw new Error('it is gone');
  else {
    await current?.output.finish();
    current?.close();
  }
  return null;
}

async function discard(host: ProcessHost, name: string, folder: string): Promise<void> {
  const container = host.containers.get(name);
  // Add the last lines for clients that follow the log.
  await container?.output.finish().catch(() => undefined);
  container?.close();
  await rm(folder, { recursive: true, force: true });
  host.containers.delete(name);
}

/** Tries once to stop a container, and to remove it unless it is to stay. */
export async function stopProcess(host: ProcessHost, { name, claim, graceMs, keep }: StopOp): Promise<void> {
  const container = findOurs(host, name);
  if (!container || claimOf(container.stored.labels) !== claim) return;
  if (container.observed().state === 'running') await endProcess(container, graceMs);
  if (keep && container.observed().state === 'exited') return;
  await discard(host, name, container.folder);
}

/**
 * Sends the stop signal to the whole process group, and SIGKILL after the grace period. Throws if the process still
 * lives.
 */
export async function endProcess({ stored, ended, check }: Supervised, graceMs: number): Promise<void> {
  const { pid, name } = stored;
  if (pid === undefined) return;
  signalGroup(pid, signalNumber(stored.stopSignal));
  if (await settledWithin(ended, graceMs)) return;
  signalGroup(pid, 'SIGKILL');
  if (await settledWithin(ended, KILL_MS)) return;
  check();
  if (isAlive(pid, stored.instance)) {
    throw new Error(`process ${pid} of ${name} does not exit, even after SIGKILL`);
  }
  killRest(pid);
}

export function findOurs(host: ProcessHost, name: string): Supervised | null {
  const container = host.containers.get(name);
  return container && isOurs(host.owner, container.stored.labels) ? container : null;
}

export async function listOurs(host: ProcessHost): Promise<ObservedContainer[]> {
  const all = [...host.containers.keys()].map((name) => findOurs(host, name)?.described() ?? null);
  return (await Promise.all(all)).filter((container) => container !== null);
}
