import { readFileSync } from 'node:fs';
import { cpus, freemem, totalmem } from 'node:os';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';

/**
 * Load of the whole host, 0 to 1000 each: CPU of all cores since the last call, and memory that is not
 * available.
 */
export interface HostUsage {
  cpuMille: number;
  memoryMille: number;
}

interface CpuTicks {
  busy: number;
  total: number;
}

/** /proc/stat counts in steps of 10 ms, so closer readings are useless. */
const MIN_TICKS = 20;

/** Each reader remembers its own last reading, so that two readers do not shorten each other's interval. */
export function hostUsageReader(): () => Promise<HostUsage> {
  // The first interval begins here. An earlier answer is the average since boot.
  let last = cpuTicks();
  let cpuMille = mille(last.busy, last.total);
  return async () => {
    const now = cpuTicks();
    const total = now.total - last.total;
    if (total >= MIN_TICKS) {
      cpuMille = mille(now.busy - last.busy, total);
      last = now;
    }
    const memoryMille = parseMemoryMille(readProc('meminfo'), readProc('spl/kstat/zfs/arcstats'));
    return { cpuMille, memoryMille };
  };
}

const mille = (part: number, whole: number): number =>
  whole <= 0 ? 0 : Math.min(1000, Math.max(0, Math.round((part / whole) * 1000)));

/**
 * Reads synchronously: files in /proc never wait for a disk, and this saves five round trips to the thread
 * pool.
 */
const readProc = (name: string): string => tryOr('', () => readFileSync(`/proc/${name}`, 'utf8'));

function cpuTicks(): CpuTicks {
  const stat = readProc('stat');
  const line = stat.match(/^cpu\s+(.*)$/m)?.[1];
  if (!line) return ticksOfOs();
  // Columns: user nice system idle iowait irq softirq steal. Guest time is part of user.
  const fields = line.split(/\s+/).slice(0, 8).map(Number);
  const total = fields.reduce((sum, field) => sum + field, 0);
  const idle = (fields[3] ?? 0) + (fields[4] ?? 0);
  return { busy: total - idle, total };
}

function ticksOfOs(): CpuTicks {
  let idle = 0;
  let total = 0;
  for (const { times } of cpus()) {
    idle += times.idle;
    total += times.user + times.nice + times.sys + times.idle + times.irq;
  }
  return { busy: total - idle, total };
}

const figureIn = (text: string, pattern: RegExp): number => Number(pattern.exec(text)?.[1] ?? 0);

/** Counts the processes that the kernel has killed for memory since it booted. */
export const oomKillCount = (): number => figureIn(readProc('vmstat'), /^oom_kill (\d+)/m);

/** ZFS gives its cache back on demand, down to `c_min`, but the kernel does not count it as available. */
export function parseMemoryMille(meminfo: string, arcstats: string): number {
  const total = 1024 * figureIn(meminfo, /^MemTotal:\s+(\d+)/m);
  if (total === 0) return mille(totalmem() - freemem(), totalmem());
  const used = total - 1024 * figureIn(meminfo, /^MemAvailable:\s+(\d+)/m);
  const cache = figureIn(arcstats, /^size\s+\d+\s+(\d+)/m);
  const reclaimable = Math.max(0, cache - figureIn(arcstats, /^c_min\s+\d+\s+(\d+)/m));
  // A system container sees its own memory, but the cache of the whole machine.
  return mille(cache > used ? used : used - reclaimable, total);
}
