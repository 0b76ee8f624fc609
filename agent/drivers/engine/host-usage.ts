import { readFileSync } from 'node:fs';
import { cpus, freemem, totalmem } from 'node:os';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';

/** Load of the whole host, 0 to 1000 each: CPU of all cores since the last call, and memory that is not available. */
export interface Usage {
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
export function usageReader(): () => Promise<Usage> {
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
    return { cpuMille, memoryMille: memoryMille() };
  };
}

const mille = (part: number, whole: number): number =>
  whole <= 0 ? 0 : Math.min(1000, Math.max(0, Math.round((part / whole) * 1000)));

/** Reads synchronously: files in /proc never wait for a disk, and this saves five round trips to the thread pool. */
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

function memoryMille(): number {
  const text = readProc('meminfo');
  const total = Number(text.match(/^MemTotal:\s+(\d+)/m)?.[1] ?? 0);
  const available = Number(text.match(/^MemAvailable:\s+(\d+)/m)?.[1] ?? 0);
  if (total > 0) return mille(total - available, total);
  return mille(totalmem() - freemem(), totalmem());
}
