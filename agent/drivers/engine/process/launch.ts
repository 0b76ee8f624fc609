import type { ChildProcess } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { rm } from 'node:fs/promises';
import type { ContainerPlan, PortPlan } from '../../../../protocol/base/engine.ts';
import type { Labels } from '../owner.ts';
import { openPipes, type Pipes } from './attach.ts';
import { probeCommand } from './health.ts';
import { commandOf, environmentOf, identityOf, spawnContainer } from './spawn.ts';
import { filesOf, makeFolder, readStored, type Stored, writeStored } from './state.ts';

/** Creates the container's folder and starts its process. If it fails, it throws one line and leaves nothing behind. */
export async function launch(
  folder: string,
  plan: ContainerPlan,
  labels: Labels,
  ports: PortPlan[],
  isAttached: boolean,
): Promise<{ stored: Stored; child: ChildProcess; pipes: Pipes | null }> {
  const stored = newStored(folder, plan, labels, ports);
  const command = commandOf(plan, stored.env, stored.workingDir);
  try {
    makeFolder(folder);
    if (plan.isKept) await rm(filesOf(folder).status, { force: true });
    // Store the container before its process exists. If the agent dies now, the next agent finds the process.
    writeStored(folder, stored);
    const pipes = isAttached ? await openPipes(folder, plan.options.OpenStdin === true) : null;
    const child = await spawnContainer(folder, stored, command, pipes?.stdio);
    stored.pid = child.pid;
    writeStored(folder, stored);
    return { stored, child, pipes };
  } catch (err) {
    await rm(folder, { recursive: true, force: true });
    throw err;
  }
}

function newStored(folder: string, plan: ContainerPlan, labels: Labels, ports: PortPlan[]): Stored {
  const { Healthcheck, StopSignal, StopTimeout, User, WorkingDir } = plan.options;
  return {
    name: plan.name,
    instance: (plan.isKept && readStored(folder)?.instance) || randomUUID(),
    labels,
    ports,
    env: environmentOf(plan, ports),
    workingDir: WorkingDir ?? filesOf(folder).work,
    startedMs: Date.now(),
    health: probeCommand(Healthcheck) ? 'starting' : 'none',
    ...identityOf(User),
    ...(StopSignal === undefined ? {} : { stopSignal: StopSignal }),
    ...(StopTimeout === undefined ? {} : { stopGraceMs: StopTimeout * 1000 }),
    ...(Healthcheck === undefined ? {} : { healthcheck: Healthcheck }),
  };
}
