import type { ChildProcess } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { rm } from 'node:fs/promises';
import type { ContainerPlan, PortPlan } from '../../../../protocol/base/engine.ts';
import type { Labels } from '../owner.ts';
import { openStdioPipes, type StdioPipes } from './attach.ts';
import { healthcheckCommand } from './health.ts';
import { parseUidGid, processEnvironment, resolveCommand, spawnContainerProcess } from './spawn.ts';
import {
  createProcessFolder,
  type ProcessRecord,
  processFilePaths,
  readProcessRecord,
  writeProcessRecord,
} from './state.ts';

/**
 * Creates the container's folder and starts its process. If it fails, it throws one line and leaves nothing
 * behind.
 */
export async function launchProcess(
  folder: string,
  plan: ContainerPlan,
  labels: Labels,
  ports: PortPlan[],
  isAttached: boolean,
): Promise<{ stored: ProcessRecord; child: ChildProcess; pipes: StdioPipes | null }> {
  const stored = newStored(folder, plan, labels, ports);
  const command = resolveCommand(plan, stored.env, stored.workingDir);
  try {
    createProcessFolder(folder);
    if (plan.isKept) await rm(processFilePaths(folder).status, { force: true });
    // Store the container before its process exists. If the agent dies now, the next agent finds the process.
    writeProcessRecord(folder, stored);
    const pipes = isAttached ? await openStdioPipes(folder, plan.options.OpenStdin === true) : null;
    const child = await spawnContainerProcess(folder, stored, command, pipes?.stdio);
    stored.pid = child.pid;
    writeProcessRecord(folder, stored);
    return { stored, child, pipes };
  } catch (err) {
    await rm(folder, { recursive: true, force: true });
    throw err;
  }
}

function newStored(folder: string, plan: ContainerPlan, labels: Labels, ports: PortPlan[]): ProcessRecord {
  const { Healthcheck, StopSignal, StopTimeout, User, WorkingDir } = plan.options;
  return {
    name: plan.name,
    instance: (plan.isKept && readProcessRecord(folder)?.instance) || randomUUID(),
    labels,
    ports,
    env: processEnvironment(plan, ports),
    workingDir: WorkingDir ?? processFilePaths(folder).work,
    startedMs: Date.now(),
    health: healthcheckCommand(Healthcheck) ? 'starting' : 'none',
    ...parseUidGid(User),
    ...(StopSignal === undefined ? {} : { stopSignal: StopSignal }),
    ...(StopTimeout === undefined ? {} : { stopGraceMs: StopTimeout * 1000 }),
    ...(Healthcheck === undefined ? {} : { healthcheck: Healthcheck }),
  };
}
