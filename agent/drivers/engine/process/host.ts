import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { ContainerPlan, ObservedContainer } from '../../../../protocol/base/engine.ts';
import { HOST_ID_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { settledWithin } from '../../../base/waiting.ts';
import type { AttachedClient, AttachGate } from '../callers.ts';
import type { StopOp } from '../operations.ts';
import {
  badContainerNameError,
  type ContainerOwner,
  claimFromLabels,
  containerLabels,
  foreignContainerError,
  isContainerName,
  isOurContainer,
  type Labels,
  NO_MESH_ERROR,
  otherClaimError,
} from '../owner.ts';
import type { EngineTiming } from '../timing.ts';
import { attachToProcess } from './attach.ts';
import { NO_TTY_ERROR } from './exec.ts';
import { isProcessAlive, killOrphanedGroup, signalNumber, signalProcessGroup } from './group.ts';
import { launchProcess } from './launch.ts';
import type { PortAllocator } from './ports.ts';
import { listProcessFolders, type ProcessRecord, readProcessRecord, readProcessStatus } from './state.ts';
import { type SupervisedProcess, superviseProcess } from './supervise.ts';
import { ensureProcessVolumes, mountEnvVariables } from './volumes.ts';

/** The containers of this agent, by name. */
export interface ProcessTable {
  /** folder that contains the folders of all containers */
  root: string;
  owner: ContainerOwner;
  timing: EngineTiming;
  containers: Map<string, SupervisedProcess>;
  ports: PortAllocator;
  callers: AttachGate;
  /** called when the state or health of a container has changed */
  changed(name: string): void;
}

/** SIGKILL works at once, unless the process hangs in the kernel. */
const KILL_MS = 5_000;

/** Adopts the containers that earlier agents of this host started, running or ended. */
export function adoptProcesses(host: ProcessTable): void {
  for (const folder of listProcessFolders(host.root)) {
    const stored = readProcessRecord(folder);
    if (stored?.labels[HOST_ID_LABEL] !== host.owner.host || host.containers.has(stored.name)) continue;
    // An agent that died right after the start could not store the pid.
    const pid = stored.pid ?? readProcessStatus(folder).pid;
    if (pid !== undefined) stored.pid = pid;
    if (stored.exitCode === undefined) host.ports.reserve(stored.ports);
    host.containers.set(stored.name, watch(host, folder, stored, null));
  }
}

function watch(
  host: ProcessTable,
  folder: string,
  stored: ProcessRecord,
  child: Parameters<typeof superviseProcess>[2],
) {
  const changed = () => {
    if (stored.exitCode !== undefined) host.ports.release(stored.ports);
    host.changed(stored.name);
  };
  return superviseProcess(folder, stored, child, changed, host.timing);
}

/**
 * Starts a process, or adopts a running process with the same name and claim. On failure it throws one line
 * and leaves nothing behind.
 */
export async function startProcessContainer(
  host: ProcessTable,
  plan: ContainerPlan,
  unwanted: () => boolean,
): Promise<ObservedContainer> {
  const { owner } = host;
  const mesh = owner.mesh();
  if (mesh === null) throw new Error(NO_MESH_ERROR);
  if (!isContainerName(plan.name)) throw new Error(badContainerNameError(plan.name));
  if (unwanted()) throw new Error('the task was stopped before it had started');
  const running = await clearName(host, plan);
  if (running) return running;
  const labels = containerLabels(owner, mesh, plan);
  return host.callers.meet(plan, unwanted, (caller) => startNew(host, plan, labels, caller));
}

async function startNew(
  host: ProcessTable,
  plan: ContainerPlan,
  labels: Labels,
  caller: AttachedClient | null,
): Promise<ObservedContainer> {
  if (caller && plan.options.Tty) throw new Error(NO_TTY_ERROR);
  const { root } = host;
  ensureProcessVolumes(root, plan);
  const folder = join(root, plan.name);
  // Variables of the service with the same names win.
  const mounted = { ...plan, env: [...mountEnvVariables(root, plan), ...plan.env] };
  const ports = await host.ports.take(plan.ports);
  try {
    const { stored, child, pipes } = await launchProcess(folder, mounted, labels, ports, caller !== null);
    const container = watch(host, folder, stored, child);
    host.containers.set(plan.name, container);
    // The command has begun, so its start must not fail any more.
    if (caller && pipes) await attachToProcess(container, child, pipes).then(caller.resolve, caller.reject);
    return container.observed();
  } catch (err) {
    host.ports.release(ports);
    throw err;
  }
}

/** Frees the name by removing an ended container. Returns a running container that can be adopted. */
async function clearName(host: ProcessTable, plan: ContainerPlan): Promise<ObservedContainer | null> {
  const folder = join(host.root, plan.name);
  const current = host.containers.get(plan.name);
  const stored = current?.stored ?? readProcessRecord(folder);
  if (stored && !isOurContainer(host.owner, stored.labels)) throw new Error(foreignContainerError(plan.name));
  const observed = current?.observed();
  if (observed?.state === 'running') {
    if (observed.claim !== plan.claim) throw new Error(otherClaimError(plan.name, observed.claim));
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

async function discard(host: ProcessTable, name: string, folder: string): Promise<void> {
  const container = host.containers.get(name);
  // Add the last lines for clients that follow the log.
  await container?.output.finish().catch(() => undefined);
  container?.close();
  await rm(folder, { recursive: true, force: true });
  host.containers.delete(name);
}

/** Tries once to stop a container, and to remove it unless it is to stay. */
export async function stopProcessContainer(
  host: ProcessTable,
  { name, claim, graceMs, keep }: StopOp,
): Promise<void> {
  const container = findOwnProcess(host, name);
  if (!container || claimFromLabels(container.stored.labels) !== claim) return;
  if (container.observed().state === 'running') await endProcess(container, graceMs);
  if (keep && container.observed().state === 'exited') return;
  await discard(host, name, container.folder);
}

/**
 * Sends the stop signal to the whole process group, and SIGKILL after the grace period. Throws if the process
 * still lives.
 */
export async function endProcess(
  { stored, ended, check }: SupervisedProcess,
  graceMs: number,
): Promise<void> {
  const { pid, name } = stored;
  if (pid === undefined) return;
  signalProcessGroup(pid, signalNumber(stored.stopSignal));
  if (await settledWithin(ended, graceMs)) return;
  signalProcessGroup(pid, 'SIGKILL');
  if (await settledWithin(ended, KILL_MS)) return;
  check();
  if (isProcessAlive(pid, stored.instance)) {
    throw new Error(`process ${pid} of ${name} does not exit, even after SIGKILL`);
  }
  killOrphanedGroup(pid);
}

export function findOwnProcess(host: ProcessTable, name: string): SupervisedProcess | null {
  const container = host.containers.get(name);
  return container && isOurContainer(host.owner, container.stored.labels) ? container : null;
}

export async function listOwnProcesses(host: ProcessTable): Promise<ObservedContainer[]> {
  const all = [...host.containers.keys()].map((name) => findOwnProcess(host, name)?.described() ?? null);
  return (await Promise.all(all)).filter((container) => container !== null);
}
