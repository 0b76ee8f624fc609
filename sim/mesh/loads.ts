/** Gives tasks memory, and lets each agent measure its host as the real one does. */

import type { ObservedContainer } from '../../protocol/base/engine.ts';
import type { LoadReading } from '../../protocol/base/load.ts';
import { claimsOfHost } from '../../protocol/membership/verdict/endpoints.ts';
import {
  IDLE_LOAD,
  type SteadyLoad,
  steadyLoadForRecord,
} from '../../protocol/membership/verdict/steady-load.ts';
import { hostBody, knownHosts } from '../../protocol/membership/verdict/view.ts';
import { running } from '../engine/engine.ts';
import type { Host } from '../machine/host.ts';
import { enter } from '../machine/process.ts';
import { after } from '../world/world.ts';
import { type Demand, readCpu } from './demand.ts';
import { type Mesh, stateOf } from './mesh.ts';

export interface Loads {
  /** what a host would measure without its tasks */
  ofHost(host: Host): Partial<LoadReading>;
  bytesOf(container: ObservedContainer): number;
  /** absent: tasks use no CPU */
  demand?: Demand | undefined;
}

const EVERY_MS = 5_000;

export function memoryMilleOf(host: Host, loads: Loads): number {
  const bytes = running(host.engine).reduce((sum, container) => sum + loads.bytesOf(container), 0);
  const ofTasks = Math.round((1000 * bytes) / host.engine.info.memoryBytes);
  return Math.min(1000, ofTasks + (loads.ofHost(host).memoryMille ?? 0));
}

function report(mesh: Mesh, host: Host, loads: Loads): void {
  if (!host.agent) return;
  const { loop, process } = host.agent;
  // Neither a frozen agent nor one that has not begun measures anything.
  if (process.frozen || stateOf(host).membership.startedAt === 0) return;
  const memoryMille = memoryMilleOf(host, loads);
  const bytes = Object.fromEntries(running(host.engine).map((one) => [one.id, loads.bytesOf(one)]));
  const reading = { cpuMille: 0, ...loads.ofHost(host), memoryMille };
  const ofTasks = loads.demand && readCpu(mesh, host, loads.demand, reading.cpuMille);
  reading.cpuMille = ofTasks?.cpuMille ?? reading.cpuMille;
  enter(process, () => {
    loop.post({ kind: 'load', ...loop.delays(), ...reading });
    loop.post({ kind: 'used', bytes, ...(ofTasks && { cpu: ofTasks.cpu }) });
  });
}

/**
 * Reports a load as if the host had measured it for a long time, so that it counts for scores at once
 * (rule C66).
 */
export function reportLastingLoad(host: Host, load: SteadyLoad): void {
  const state = stateOf(host);
  const recorded = steadyLoadForRecord(state) ?? IDLE_LOAD;
  for (const part of ['cpuMille', 'memoryMille'] as const) {
    const direction = Math.sign(load[part] - recorded[part]);
    state.local.steadyLoad.trends.set(part, { direction, since: Number.NEGATIVE_INFINITY, readings: [] });
  }
  host.agent?.loop.post({ kind: 'load', ...load });
}

export function measureLoads(mesh: Mesh, loads: Loads): void {
  for (const host of mesh.hosts) report(mesh, host, loads);
  after(mesh.world, EVERY_MS, () => measureLoads(mesh, loads));
}

/** Returns a text that changes whenever a host learns of a strain, a lasting load or a task's memory. */
export function measuredRows({ hosts }: Mesh): string {
  const states = hosts.filter(({ agent }) => agent).map(stateOf);
  const figures = states.flatMap((state) =>
    knownHosts(state).map((host) => [
      hostBody(state, host)?.strain,
      hostBody(state, host)?.load?.cpuMille,
      hostBody(state, host)?.load?.memoryMille,
      claimsOfHost(state, host).flatMap(({ body }) => (body.usedBytes ? [body.usedBytes, body.usedBy] : [])),
    ]),
  );
  return figures.join();
}
