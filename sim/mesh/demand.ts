/** Turns the demand for a service into the CPU that its single-threaded containers use. */

import type { HostId } from '../../protocol/base/identity.ts';
import type { CpuRate } from '../../protocol/base/load.ts';
import type { Millis } from '../../protocol/base/time.ts';
import type { AutoscaleReports } from '../../protocol/control/duties/autoscale/readings.ts';
import type { ActionOutcome } from '../../protocol/control/duties/duty.ts';
import { autoscaleReport } from '../../protocol/reconcile/containers/used-cpu.ts';
import type { Container } from '../engine/model.ts';
import type { Host } from '../machine/host.ts';
import { carries, isOpenBothWays } from '../network/paths.ts';
import type { Mesh } from './mesh.ts';

export interface Demand {
  /**
   * the cores that the visitors of this host's side of a partition need; undefined: the service uses no CPU
   */
  coresOf(service: string, host: Host): number | undefined;
  /** a new container uses all that it may for this long */
  startUpMs: Millis;
  /** true while the container works on a job of its own, with all the CPU that it may use */
  hasJob?(container: Container): boolean;
}

/** A real agent measures its containers after every third reading of its host. */
const READINGS_PER_RATE = 3;

const meters = new WeakMap<Container, { run: number; startedAt: Millis; readings: number[] }>();

const serviceName = ({ plan }: Container): string => plan.name.slice(0, plan.name.indexOf('.'));

const runningOn = ({ engine }: Host): Container[] =>
  [...engine.containers.values()].filter(({ seen }) => seen.state === 'running');

const isServing = ({ seen }: Container): boolean => seen.health === 'healthy' || seen.health === 'none';

function meterFor({ world }: Mesh, container: Container) {
  const held = meters.get(container);
  const meter =
    held?.run === container.run ? held : { run: container.run, startedAt: world.now, readings: [] };
  meters.set(container, meter);
  return meter;
}

/** What the container's one thread can use under its limit. */
export function mostCores({ plan }: Container): number {
  const { NanoCpus = 1e9, CpuQuota = 100_000 } = plan.options.HostConfig ?? {};
  return Math.min(1, Number(NanoCpus) / 1e9, Number(CpuQuota) / 100_000);
}

function wantedCores(mesh: Mesh, host: Host, container: Container, demand: Demand): number {
  const name = serviceName(container);
  const limit = mostCores(container);
  if (mesh.world.now - meterFor(mesh, container).startedAt < demand.startUpMs) return limit;
  if (demand.hasJob?.(container)) return limit;
  if (!isServing(container)) return 0;
  const replicas = mesh.hosts
    .filter((other) => isOpenBothWays(mesh.net.paths, host.id, other.id))
    .flatMap(runningOn)
    .filter((other) => serviceName(other) === name && isServing(other));
  return Math.min(limit, (demand.coresOf(name, host) ?? 0) / replicas.length);
}

/** Answers the duty `autoscale` for the hosts that the asking one can call. */
export function askLoads(mesh: Mesh, asker: Host, hosts: HostId[]): ActionOutcome {
  const reports: AutoscaleReports = {};
  for (const { id, agent } of mesh.hosts) {
    const isReached = id === asker.id || carries(mesh.net.paths, asker.id, id);
    if (agent && !agent.process.frozen && isReached && hosts.includes(id))
      reports[id] = agent.loop.read(autoscaleReport);
  }
  return { ok: true, result: reports };
}

/**
 * Takes one reading of a host. Other programs use `otherMille` of it, and the containers share what is left.
 */
export function readCpu(
  mesh: Mesh,
  host: Host,
  demand: Demand,
  otherMille: number,
): { cpuMille: number; cpu: Record<string, CpuRate> } {
  const containers = runningOn(host).filter((one) => demand.coresOf(serviceName(one), host) !== undefined);
  const wanted = containers.map((one) => wantedCores(mesh, host, one, demand));
  const total = wanted.reduce((sum, one) => sum + one, 0);
  const cores = host.engine.info.nanoCpus / 1e9;
  const used = Math.min(total, cores * (1 - otherMille / 1000));
  const cpu: Record<string, CpuRate> = {};
  for (const [at, container] of containers.entries()) {
    const { readings, startedAt } = meterFor(mesh, container);
    readings.push(total === 0 ? 0 : (1000 * wanted[at]! * used) / total);
    if (readings.length < READINGS_PER_RATE) continue;
    const sum = readings.splice(0).reduce((all, one) => all + one, 0);
    const cpuMille = sum / READINGS_PER_RATE;
    cpu[container.seen.id] = { cpuMille, threadMille: cpuMille, upMs: mesh.world.now - startedAt };
  }
  return { cpuMille: Math.round(otherMille + (1000 * used) / cores), cpu };
}
