/** The present usage of hosts and tasks. */
import type { HostId } from '../identity.ts';
import type { HostState } from './hosts.ts';

/** CPU and memory use of hosts and tasks; null if it is not known. */
export interface UsageInfo {
  hosts: {
    host: string;
    hostId: HostId;
    state: HostState;
    /** thousandths of all cores; `memoryMille`: of the memory */
    cpuMille: number | null;
    memoryMille: number | null;
    nanoCpus: number;
    memoryBytes: number;
    tasks: number;
  }[];
  tasks: {
    task: string;
    service: string;
    host: string;
    /** thousandths of one core: two busy cores are 2000 */
    cpuMille: number;
    memoryBytes: number;
    limitBytes: number | null;
  }[];
  /**
   * only if the mesh has domains: the requests of the last minute, those with a status from 500 on, and the
   * time until an answer began
   */
  domains?: { domain: string; requests: number; failed: number; meanMs: number | null }[];
  silent: { host: string; reason: string }[];
}
