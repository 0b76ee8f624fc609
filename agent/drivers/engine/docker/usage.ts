/** Measures the load of our running containers over about one second. */
import type { ContainerUsage } from '../contract.ts';
import { type ContainerCounters, sumTraffic } from '../counters.ts';
import { reclaimableCache } from './cgroup.ts';
import { type DockerApi, getField } from './connection.ts';
import type { MainProcess } from './main-process.ts';
import type { DockerObserver } from './observe.ts';

/** Timeout for one container's stats. A container that is exiting has no stats, and is left out. */
const STATS_MS = 3_000;

export async function dockerContainerUsage(
  connection: DockerApi,
  observer: DockerObserver,
): Promise<ContainerUsage[]> {
  const running = (await observer.list()).filter(({ state }) => state === 'running');
  const read = running.map(async ({ id, name }): Promise<ContainerUsage[]> => {
    const stats = await connection
      .call(`measure container ${name}`, STATS_MS, (docker) =>
        docker.getContainer(id).stats({ stream: false }),
      )
      .catch(() => null);
    return stats === null ? [] : [{ container: name, ...usageFromStats(stats) }];
  });
  return (await Promise.all(read)).flat();
}

const amount = (of: unknown, ...path: string[]): number => {
  const value = path.reduce(getField, of);
  return typeof value === 'number' && Number.isFinite(value) ? value : 0;
};

/**
 * Calculates CPU time like `docker stats`. Memory is lower than there, since Docker counts the active page
 * cache.
 */
export function usageFromStats(stats: unknown): Omit<ContainerUsage, 'container'> {
  const busy =
    amount(stats, 'cpu_stats', 'cpu_usage', 'total_usage') -
    amount(stats, 'precpu_stats', 'cpu_usage', 'total_usage');
  const whole =
    amount(stats, 'cpu_stats', 'system_cpu_usage') - amount(stats, 'precpu_stats', 'system_cpu_usage');
  const cores = amount(stats, 'cpu_stats', 'online_cpus') || 1;
  const used = amount(stats, 'memory_stats', 'usage');
  const cache = reclaimableCache((key) => amount(stats, 'memory_stats', 'stats', key));
  return {
    cpuMille: whole > 0 ? Math.max(0, Math.round((busy / whole) * cores * 1000)) : 0,
    memoryBytes: Math.max(0, used - cache),
  };
}

/** Reads the totals in Docker's stats. Null if the container has ended, since its stats are all 0. */
export function countersFromStats(
  stats: unknown,
  { startedMs, hasOwnNetwork }: MainProcess,
): ContainerCounters | null {
  const cpuNs = amount(stats, 'cpu_stats', 'cpu_usage', 'total_usage');
  if (cpuNs === 0) return null;
  const devices = Object.values(Object(hasOwnNetwork && getField(stats, 'networks'))).map((device) => ({
    receivedBytes: amount(device, 'rx_bytes'),
    sentBytes: amount(device, 'tx_bytes'),
  }));
  const memoryBytes = amount(stats, 'memory_stats', 'usage') > 0 ? usageFromStats(stats).memoryBytes : null;
  return { startedMs, cpuMs: cpuNs / 1e6, memoryBytes, ...sumTraffic(devices) };
}
