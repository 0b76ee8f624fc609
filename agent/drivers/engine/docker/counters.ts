/**
 * Reads the counters of running containers from their cgroups. Docker's stats cost far more CPU time, and are
 * only the fallback.
 */
import type { Engine } from '../contract.ts';
import type { ContainerCounters } from '../counters.ts';
import { readCgroupCounters, readThreadTimes } from './cgroup.ts';
import type { DockerApi } from './connection.ts';
import { inspectMainProcess, type MainProcess } from './main-process.ts';
import { countersFromStats } from './usage.ts';

/** Timeout for each call. A container without an answer is left out. */
const CALL_MS = 3_000;

export function dockerCounters(
  connection: DockerApi,
  log: (line: string) => void,
): NonNullable<Engine['counters']> {
  /** by container id; `byStats`: the cgroup could not be read although the container ran */
  let known = new Map<string, MainProcess & { byStats?: true }>();
  let hasTold = false;

  async function byStats(id: string, main: MainProcess): Promise<ContainerCounters | null> {
    const stats = await connection.call(`measure container ${id}`, CALL_MS, (docker) =>
      docker.getContainer(id).stats({ stream: false, 'one-shot': true }),
    );
    const counters = countersFromStats(stats, main);
    if (!counters) return null;
    known.set(id, { ...main, byStats: true });
    if (!hasTold) log("the containers' cgroups cannot be read here, so past usage comes from Docker's stats");
    hasTold = true;
    return counters;
  }

  async function read(id: string): Promise<ContainerCounters | null> {
    const last = known.get(id);
    const counters = last && (readCgroupCounters(id, last) ?? (last.byStats && (await byStats(id, last))));
    if (counters) return counters;
    // The container is new, or has another main process since `docker restart`.
    const main = await inspectMainProcess(connection, id, CALL_MS);
    known.set(id, main);
    return main.pid === 0 ? null : (readCgroupCounters(id, main) ?? byStats(id, main));
  }

  return async (containers) => {
    const ids = new Set(containers.map(({ id }) => id));
    known = new Map([...known].filter(([id]) => ids.has(id)));
    const found = new Map<string, ContainerCounters>();
    const reads = containers.map(async ({ id, hasThreadsRead }) => {
      const counters = await read(id).catch(() => null);
      const main = known.get(id);
      if (counters && main && hasThreadsRead) counters.threadMs = readThreadTimes(id, main);
      if (counters) found.set(id, counters);
    });
    await Promise.all(reads);
    return found;
  };
}
