/**
 * The input of placement filters. A filter returns null if the host may take the task, else the reason in one
 * line.
 */

import type { HostStrain } from '../../base/contract/hosts.ts';
import type { HostRequirement } from '../../base/engine.ts';
import type { HostId } from '../../base/identity.ts';
import type { DiskFullness, HostLoad } from '../../base/load.ts';
import type { Slot } from '../../base/slot.ts';
import type { HostAttributes } from '../../model/services/constraints/parse.ts';

/** A host by its published records, with the tasks that the present evaluation has already placed on it. */
export interface Candidate extends HostAttributes {
  /** requirements of services that the host lacks, according to its host record */
  lacks: readonly HostRequirement[];
  /** empty for a host without a site */
  site: string;
  /** by an operator, or for a shutdown */
  drained: boolean;
  isShuttingDown?: boolean;
  paused: boolean;
  engineUp: boolean;
  awaitsHandshake?: boolean;
  memoryBytes: number;
  nanoCpus: number;
  usedMemoryBytes: number;
  usedNanoCpus: number;
  /** slots that use each host port, by names such as `tcp/8080` */
  ports: Map<string, Slot[]>;
  /** name of a slot for people, used in reasons */
  taskName(slot: Slot): string;
  /** `its data is on h2`, or null if this host may run the slot */
  dataElsewhere(slot: Slot): string | null;
  /** true if the slot's old container on this host ends first, for its anonymous volumes */
  handsOver?(slot: Slot): boolean;
  /** why the host cannot have the configs and secrets of this service, or null */
  filesMissing(service: string): string | null;
  /** why the service would get an empty folder in place of its files, or null */
  folderEmptied?(service: string): string | null;
  /** why the slot has to run on another host, with its group of co-located tasks; or null */
  leaderElsewhere(slot: Slot): string | null;
  /** capacity that the host's tasks reserve, by slot */
  roomOf: Map<Slot, { memoryBytes: number; nanoCpus: number }>;
  /** true if the host runs an older version in this slot */
  hasFormer?(slot: Slot): boolean;
  /** true if the slot's service was scaled down, and no longer has it */
  isSurplus?(slot: Slot): boolean;
  /** slots of the host's tasks */
  slots: Set<Slot>;
  /** tasks that run or are about to start */
  tasks: number;
  /** how many of these tasks the measured load does not show yet */
  unmeasured: number;
  /**
   * by service, the slots that count here for the spread: each one counts only at the host of its newest
   * claim
   */
  replicas: Map<string, Set<Slot>>;
  /** the numbers of these replicas by their services' anti-affinity keys */
  tasksByKey: Map<string, number>;
  antiAffinityOf(service: string): AntiAffinityKeys | undefined;
  /** undefined: its load is unknown */
  heard: { load: HostLoad; ageMs: number } | undefined;
  strain: HostStrain[];
  /** the load that counts for the score */
  cpuMille: number;
  memoryMille: number;
  /** available memory above the host's spare, less the needs of tasks that its load does not show yet */
  headroomBytes: number;
  /** CPU that nothing uses, less the needs of tasks that have yet to serve */
  idleNanoCpus: number;
  /** the memory that a task is expected to use */
  needOf(item: Pick<TaskRequest, 'slot' | 'memoryBytes'>): number;
  disk: DiskFullness | undefined;
  /** 0 if the disk has plenty of space, 1 if it has none */
  diskPressure: number;
  /** services in a crash loop on this host, or whose image it cannot get, with the reason (rules C17, N30) */
  quarantine: Map<string, string>;
  /**
   * slots that the host does not take for now after a failure, with the reason; each host knows only its own
   */
  pauses: Map<Slot, string>;
}

/** How tasks with reservations are packed onto the hosts of this mesh (rule C44). */
export interface BinPacking {
  /** the share up to which the reservations of hosts are filled */
  level: number;
  /** the mean size of the hosts */
  memoryBytes: number;
  nanoCpus: number;
}

/** A task that needs a host. */
export interface TaskRequest {
  slot: Slot;
  service: string;
  /** the one host that a slot of a global service belongs to; null: any host may take it */
  host: HostId | null;
  memoryBytes: number;
  nanoCpus: number;
  /** the CPU limit; 0: none */
  limitNanoCpus: number;
  /** the idle CPU that it should find, while its service has grown above its minimum (rule U21) */
  idleNanoCpus?: number;
  /** true for a replica above the minimum of a service with `autoscale` */
  isAddedReplica?: boolean;
  /** absent: the emptiest host is best */
  packing?: BinPacking;
  /** fixed host ports, as `tcp/8080` */
  ports: string[];
  /** tells which services it keeps apart from (rule C46) */
  antiAffinity?: (AntiAffinityKeys & { fewestRelated?: number }) | undefined;
  /** tasks that must run on the same host as this task */
  followers?: readonly TaskRequest[];
  /**
   * the followers that the host must suit in every respect; absent: the task does not wait for such a host
   * (rule C71)
   */
  required?: readonly TaskRequest[];
  /** the host on which the followers run now */
  near?: HostId | null;
  /** the host that has the task's stopped container (rule C70) */
  keptOn?: HostId | undefined;
  /** the host on which the task mounts its project paths instead of copies (rule D6) */
  pathsOn?: HostId | undefined;
  /** the host of each volume of its stack, if the task may keep anonymous data (rule D32) */
  dataOn?: readonly HostId[];
  /** the site whose hosts come first; if it is binding, no other host may take the task (rules C61, C62) */
  site?: { name: string; isBinding: boolean } | undefined;
  /** constraint expressions as written, `node.labels.disk==ssd` */
  constraints: readonly string[];
  /** requirements for the host: files, devices, runtimes, platform */
  requirements: readonly HostRequirement[];
  /** an older container of the slot on the same host ends first, so its reservations are free by then */
  endsFormer: boolean;
  /** the older container ends first only if the host has no capacity for both */
  makesRoom?: boolean;
  /** most tasks of the service on one host; 0: any number */
  maxReplicas: number;
  /** attributes of hosts over whose values the tasks are to be spread, the most important one first */
  spreadOver: readonly string[];
}

/** What permanent filters may read: the facts that no other task and no waiting changes. */
export type StaticHostFacts = HostAttributes & Pick<Candidate, 'lacks' | 'nanoCpus'>;
export type HostNeeds = Pick<TaskRequest, 'constraints' | 'requirements' | 'limitNanoCpus'>;

export interface PlacementFilter<Host = Candidate, Task = TaskRequest> {
  name: string;
  /** a task leaves its anonymous volumes on a host that this filter refuses; otherwise it waits (rule D19) */
  outranksData?: true;
  /** true if the host's other tasks can make it refuse this one; absent: they never do */
  countsTasks?(item: Task): boolean;
  refuse(candidate: Host, item: Task): string | null;
}

/** Services with equal keys share their stack and image, or also their command. */
export interface AntiAffinityKeys {
  image: string;
  command: string;
}
