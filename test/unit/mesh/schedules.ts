/** Functions for the scenarios of scheduled jobs. */

import type { JobInfo } from '../../../protocol/base/contract/jobs.ts';
import { listProblems } from '../../../protocol/views/problems/index.ts';
import { listJobs } from '../../../protocol/views/queries/jobs.ts';
import { TRUE_WALL_MS } from '../../../sim/machine/clocks.ts';
import type { Host } from '../../../sim/machine/host.ts';
import { type Mesh, type MeshOptions, runFor, stateOf } from '../../../sim/mesh/mesh.ts';
import { scheduledAtOf } from '../../../sim/workload/schedule.ts';
import { START_MS } from '../../../sim/world/world.ts';
import { hostOf, readyMesh } from './scenario.ts';

/** The tag of an image says how many seconds its containers run. Those of `bad` end with an error. */
const image = (name: string) =>
  name.startsWith('web')
    ? {}
    : {
        exitMs: Number(name.split(':')[1]) * 1_000,
        exitCode: name.startsWith('bad') ? 3 : 0,
        missing: name.startsWith('missing'),
      };

/** Lets time pass until this many seconds after the simulator's start, at which clocks show 00:16:40 UTC. */
export function until(mesh: Mesh, seconds: number): void {
  const leftMs = START_MS + seconds * 1_000 - mesh.world.now;
  if (leftMs < 0) throw new Error(`second ${seconds} is over`);
  runFor(mesh, leftMs);
}

/** Makes a mesh and lets it run until second 11. */
export function jobMesh(hosts: number, options: Partial<MeshOptions> = {}): Mesh {
  const mesh = readyMesh(hosts, { image, ...options });
  until(mesh, 11);
  return mesh;
}

/** The time of the run of each container that these hosts have started, in seconds. */
export const ticksOn = (hosts: Host[]): number[] =>
  hosts
    .flatMap(({ engine }) => engine.started.flatMap(({ env }) => scheduledAtOf(env) ?? []))
    .map((at) => (at - TRUE_WALL_MS - START_MS) / 1_000)
    .sort((a, b) => a - b);

export const jobOn = (host: Host): JobInfo => listJobs(stateOf(host))[0]!;

export const resultsOn = (host: Host): string[] => jobOn(host).runs.map(({ result }) => result);

export const runnerOf = (mesh: Mesh, asked = hostOf(mesh, 1)): Host =>
  mesh.hosts.find(({ id }) => id === jobOn(asked).runs[0]?.hostId)!;

export const problemsOn = (host: Host): string[] =>
  listProblems(stateOf(host))
    .filter(({ subject }) => subject.type === 'service')
    .map(({ kind, text }) => `${kind}: ${text}`);

/** Measures what a host stores, and what it keeps for its tasks. */
export function sizeOn(host: Host): { rows: number; bytes: number; local: number } {
  const rows = [...host.disk.rows.values()];
  const { work, failures, ending, containers } = stateOf(host).local;
  return {
    rows: rows.length,
    bytes: rows.reduce((sum, { body }) => sum + body.length, 0),
    local: work.size + failures.size + ending.size + containers.size,
  };
}
