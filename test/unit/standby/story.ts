/** A mesh in virtual time whose database has standbys. */

import type { Problem } from '../../../protocol/base/contract/problems.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import type { StandbyInput } from '../../../protocol/base/contract/standby.ts';
import { isSetAsideName } from '../../../protocol/base/formats/standby.ts';
import { listProblems } from '../../../protocol/views/problems/index.ts';
import { serviceTasks } from '../../../protocol/views/queries/tasks.ts';
import { writingPlans } from '../../../sim/engine/writers.ts';
import type { Host } from '../../../sim/machine/host.ts';
import { deploy, type Mesh, type MeshOptions, runFor, stateOf } from '../../../sim/mesh/mesh.ts';
import { withStandbys } from '../../../sim/workload/standbys.ts';
import { readyMesh } from '../mesh/scenario.ts';

export const AUTO = { copies: 1, everyMs: 2_000, isAuto: true, afterMs: 10_000 };
export const FENCED = { ...AUTO, isFenced: true };

export function database(given: StandbyInput, volumes = ['data', 'logs']): ServiceSpec {
  const spec = withStandbys('db', volumes, given);
  spec.TaskTemplate.ContainerSpec.Healthcheck = { Test: ['CMD', 'true'] };
  return spec;
}

export function story(hosts: number, given: StandbyInput, options: Partial<MeshOptions> = {}) {
  const mesh = readyMesh(hosts, options);
  deploy(mesh, mesh.hosts[0]!, database(given));
  runFor(mesh, 25_000);
  const primary = mesh.hosts.find(({ engine }) => engine.volumes.has('data'))!;
  const standbyHosts = mesh.hosts.filter(({ engine }) => engine.standbys.has('data'));
  const others = mesh.hosts.filter((host) => host !== primary && !standbyHosts.includes(host));
  return { mesh, primary, standbyHost: standbyHosts[0]!, standbyHosts, other: others[0]!, others };
}

export const writers = (mesh: Mesh): Host[] =>
  mesh.hosts.filter(({ engine }) => writingPlans(engine).length > 0);
export const writerNames = (mesh: Mesh): string[] => writers(mesh).map(({ name }) => name);
export const asideOn = ({ engine }: Host): string[] =>
  [...engine.volumes.keys()].filter(isSetAsideName).sort();

export const taskAt = (host: Host) =>
  serviceTasks(stateOf(host), [...stateOf(host).services.values()][0]!)[0];

export const problemsAt = (host: Host, ...kinds: Problem['kind'][]): Problem[] =>
  listProblems(stateOf(host)).filter(({ kind }) => kinds.includes(kind));

/**
 * Lets the time pass, and returns the writers in their order. Fails if there are two, or if a container
 * writes again after another host has.
 */
export function watch(mesh: Mesh, ms: number, seen: string[] = []): string[] {
  for (let passed = 0; passed < ms; passed += 50) {
    runFor(mesh, 50);
    const [now, ...more] = writers(mesh);
    if (more.length > 0) throw new Error(`${writerNames(mesh).join(' and ')} write at ${mesh.world.now}`);
    const data = now ? `${now.name} ${now.engine.volumes.get('data')}` : 'nobody';
    if (data === seen.at(-1)) continue;
    const last = seen.findLast((one) => one !== 'nobody');
    if (now && data !== last && seen.includes(data)) throw new Error(`${data} writes again after ${last}`);
    seen.push(data);
  }
  return seen.map((one) => one.split(' ')[0]!);
}
