/** The load of a host, which travels in its heartbeats and is never stored (rule R11). */
import type { Tunables } from './config.ts';

export interface HostLoad {
  /** busy processor time over the last seconds, in thousandths of all cores */
  cpuMille: number;
  /** memory in use, in thousandths of the host's memory */
  memoryMille: number;
  /** running containers of this mesh */
  containers: number;
  /** the fullest disk that the agent or its engine needs; absent if unknown */
  disk?: DiskFullness;
}

/** What a host measures of itself every few seconds. */
export interface LoadReading {
  cpuMille: number;
  memoryMille: number;
  disks?: DiskSpace[];
  dataDisks?: DataDisk[] | undefined;
  /**
   * the medians of the last minute: how long a synced write took, and how long the loop waited for the
   * processor
   */
  syncMs?: number;
  loopDelayMs?: number;
  /** processes that the kernel has killed for memory since it booted */
  oomKills?: number;
}

/** The CPU that a container has used since the last measurement. */
export interface CpuRate {
  /** in thousandths of one core */
  cpuMille: number;
  /** the same for its busiest thread; absent if unknown */
  threadMille?: number | undefined;
  /** the time since the container started */
  upMs: number;
}

export interface DiskFullness {
  /** in steps of 10, as sent in heartbeats */
  usedMille: number;
  /** true if too little is left for the host to take anything new */
  isFull: boolean;
}

/** Space as `df` shows it: `freeBytes` is what programs without root rights may still use. */
export interface DiskSpace {
  usedBytes: number;
  freeBytes: number;
}

/** A further disk of a host, on which its tasks have data. */
export interface DataDisk {
  /** the folders and volumes on it */
  names: string[];
  /** it has Docker's folder of volumes, so it counts for the host's load too */
  isOfVolumes: boolean;
  bytes: DiskSpace;
  /** its used and free inodes, in the fields for bytes */
  inodes: DiskSpace;
}

/** Returns undefined if no disk has a size. */
export function fullestDisk(spaces: readonly DiskSpace[], tunables: Tunables): DiskFullness | undefined {
  const disks = spaces
    .filter(({ usedBytes, freeBytes }) => usedBytes + freeBytes > 0)
    .map(({ usedBytes, freeBytes }) => {
      const usedMille = Math.ceil((100 * usedBytes) / (usedBytes + freeBytes)) * 10;
      return {
        usedMille,
        isFull: usedMille >= tunables.diskFullMille && freeBytes < tunables.diskSpareBytes,
      };
    });
  return disks.toSorted((a, b) => Number(b.isFull) - Number(a.isFull) || b.usedMille - a.usedMille)[0];
}
