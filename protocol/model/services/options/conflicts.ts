import type { ContainerOptions } from '../../../base/engine.ts';

/** The fields of Docker's HostConfig that can conflict with other options. */
interface Values {
  NanoCpus?: number;
  CpuQuota?: number;
  CpuPeriod?: number;
  Memory?: number;
  MemorySwap?: number;
  UTSMode?: string;
}

/**
 * Combinations of values that Docker refuses. Docker itself would report them only once a host starts the
 * task.
 */
const CONFLICTS: {
  why: string;
  isIn(options: ContainerOptions, host: Values): boolean;
}[] = [
  {
    why: 'a CPU limit (cpus) and CpuQuota or CpuPeriod are mutually exclusive: keep one',
    isIn: (_, { NanoCpus, CpuQuota, CpuPeriod }) => Boolean(NanoCpus && (CpuQuota || CpuPeriod)),
  },
  {
    why: 'MemorySwap (memswap_limit) is memory and swap together, so it cannot be less than the memory limit',
    isIn: (_, { Memory = 0, MemorySwap = 0 }) => MemorySwap > 0 && Memory > MemorySwap,
  },
  {
    why: 'a hostname and uts: host are mutually exclusive: keep one',
    isIn: ({ Hostname }, { UTSMode }) => UTSMode === 'host' && Boolean(Hostname),
  },
];

/** Returns one line about options that exclude each other, or null. */
export const containerOptionConflict = (options: ContainerOptions): string | null =>
  CONFLICTS.find(({ isIn }) => isIn(options, (options.HostConfig ?? {}) as Values))?.why ?? null;
