/** Answers of the API about services and their tasks. */

import type { HostId } from '../identity.ts';
import type { Finding } from './findings.ts';
import type { ReservedResources } from './hosts.ts';
import type { JobRunOutcome } from './jobs.ts';
import type { Problem, RollbackOffer } from './problems.ts';
import type { DeferredRemoval, DeployQuery, DeployVerdict, RolloutOptions } from './results.ts';
import type { ServiceSpec } from './spec.ts';

export interface ServiceInfo {
  id: string;
  name: string;
  stack: string | null;
  mode: 'replicated' | 'global' | 'replicated-job' | 'global-job';
  /** name that people use, `nginx:1.31` */
  image: string;
  /** digest that all tasks run, `sha256:...`; null: each host runs its own image of that name */
  digest: string | null;
  running: number;
  desired: number;
  ports: string[];
  /** grows with every change, see rule R4 */
  version: number;
  /** id of an older service that has the same name and keeps it; else null (rule R3) */
  conflict: string | null;
  update: 'updating' | 'paused' | null;
  /**
   * what the update does now, or why it has paused or rolled back, in one line; null if there is nothing to
   * say
   */
  progress: string | null;
  /** the service has rolled back automatically, since the new version has failed */
  wentBack: boolean;
  /** the update only waits for the end of its monitoring period */
  isWatched: boolean;
  /** the latest release that a command has asked for; a later one sorts after it */
  release: string;
  /**
   * the last deploy that has changed the service, and what has become of its release there; `isCause`: that
   * release has failed itself
   */
  deploy?:
    | { id: string; verdict: DeployVerdict; why?: string | undefined; isCause?: boolean | undefined }
    | undefined;
  /** how long a new task must run before a command trusts it */
  monitorMs: number;
  /** another service waits for this job to complete */
  isAwaited: boolean;
  /** only while the new version of a job waits for a run of a previous version to end */
  awaitsFormerRun?: true;
  /** only while its update stops no task because it waits for these tasks; `allowDowntime` ends that wait */
  heldBackBy?: UpdateBlockingTask[];
  /** names of its networks */
  networks: string[];
  dependsOn: Dependency[];
  /**
   * while an update runs or has paused: how many of the `desired` tasks run the version that is wanted now;
   * else null
   */
  updated: number | null;
  /** only if other programs have its published ports: one line for each host and port */
  shutPorts?: string[];
  /** only if no host can open some of them: these ports, such as `53/udp`, each with one host's reason */
  closedPorts?: { port: string; why: string }[];
  /** only while its version is on trial: ISO time at which that ends, unless an update is still under way */
  trialEndsAt?: string;
  /** only while crashes or a failing path count against its version: one line that says so */
  releaseFault?: string;
  /** only while it keeps crashing: how its last container ended */
  keepsCrashing?: string;
  /**
   * only if tasks without a check have refused connections at its ports since their start, 45 s ago or more:
   * one line that says so
   */
  notListening?: string;
  /** only while it has something that the last file no longer has */
  kept?: DeferredRemoval[];
  /** only with `x-shoal: {autoscale: ...}` */
  autoscale?: AutoscaleInfo;
  /** only on request: whether its wanted version is good */
  outcome?: ReleaseOutcome;
  /** only for a failed job whose release was rolled back; `desired` is 0 */
  isWithdrawn?: true;
  /** only after `shoal stop`: `stopping` until the live hosts have ended its tasks; `desired` is 0 */
  stopped?: 'stopping' | 'stopped';
  /** only with `stopped`: the replicas that a start brings back */
  replicasWhenStarted?: number;
  /** only with `stopped`: `shoal compose rm` has removed its containers */
  hasNoContainers?: boolean;
  /** only with `stopped`: hosts that do not answer, so that its tasks may run on there */
  mayRunOn?: string[];
  /** only for a service of a clone: the original stack */
  cloneOf?: string;
  /** only in a stack that was deployed with `--expires`: ISO time of its removal */
  expiresAt?: string;
  /** only for a scheduled job, like the next two: its cron expression; `desired` is 0 between its runs */
  schedule?: string;
  /** ISO time; null: no run is scheduled */
  nextRun?: string | null;
  /** result of the last run that has ended; null: none has */
  lastResult?: JobRunOutcome | null;
  /** first task that does not run as wanted, and why; null if all do or nothing is known yet */
  message: string | null;
}

/** The bounds within which the replicas of a service follow its load. */
export interface AutoscaleInfo {
  /** its `replicas`; 0 suspends autoscaling */
  min: number;
  max: number;
  /** the cores that each replica should use */
  cpus: number;
  /** the replicas that are wanted now */
  count: number;
  /** null: the count comes from a command, not from the load */
  lastChange: AutoscaleChange | null;
}

export interface AutoscaleChange {
  /** ISO time */
  at: string;
  /** the count before */
  from: number;
  /** the cores that a replica used then, on average */
  usedCpus: number;
}

/** A task that holds an update back: a replica of the same service, or of another member of its cluster. */
export interface UpdateBlockingTask {
  name: string;
  serviceId: string;
  /** true: the task is down for another reason than this change; false: the change is replacing it now */
  isDown: boolean;
}

/**
 * What a problem means for a release. A problem of weight `delays` may still heal, so a command waits until
 * its timeout.
 */
export type ReleaseImpact = 'fails' | 'delays' | 'warns';

export interface ReleaseProblem extends Problem {
  weight: ReleaseImpact;
  /** for `not-listening`: the closed ports that domains lead to */
  ports?: number[];
}

export interface ReleaseOutcome {
  state: 'waiting' | 'good' | 'bad';
  /** what shoal has yet to find out about tasks that run; null: nothing */
  awaited: string | null;
  /** the domains whose problems concern this release */
  domains: string[];
  /** the problems of `GET /status` that concern the release or its domains */
  problems: ReleaseProblem[];
  /** how it differs from the previous version, and crashes on a new volume */
  findings: Finding[];
  /** only if the state is not `good`, and an earlier release serves */
  serving?: { version: number; image: string } | undefined;
  /** only if the state is not `good`, and there is a way back */
  rollback?: RollbackOffer | undefined;
}

export interface ServiceDetail extends ServiceInfo {
  spec: ServiceSpec;
  createdAt: string;
  updatedAt: string;
  tasks: TaskInfo[];
}

export type TaskState =
  | 'pending'
  | 'bidding'
  | 'pulling'
  | 'starting'
  | 'running'
  | 'unhealthy'
  | 'finished'
  | 'failed'
  /** ended on purpose: scaled down, replaced or moved; its message says which */
  | 'stopped'
  | 'stopping'
  | 'lost';

export interface TaskInfo {
  /** `web.3`, for a global service `web.HOST` */
  name: string;
  service: string;
  serviceId: string;
  slot: string;
  host: string | null;
  hostId: HostId | null;
  state: TaskState;
  image: string;
  /** digest of the service when the task was started */
  digest?: string | null;
  /** time of the last change, by the clock of the task's host */
  since: string | null;
  containerId: string | null;
  ports: string[];
  address: string | null;
  /** exit code of a task that has ended for good; -1: not known, as when it never started */
  exitCode?: number | null;
  /** true if it does not run the latest release; absent while no host has it, like the next */
  isFormer?: boolean;
  hasHealthCheck?: boolean;
  /** only while it starts: how long its container may take to become healthy, or to listen */
  startLimitMs?: number;
  reserved?: ReservedResources;
  /** restarts since the task got its version, as its restart policy counts them */
  restarts?: number;
  /** only while its service is stopped: the exit code of its container */
  stopCode?: number;
  /**
   * only after a stop or a restart in place: a number that rises with each, and whether the task has kept its
   * container
   */
  resumed?: { turn: number; isKept: boolean };
  /** only after a restart: when and how its last container has ended; `isClean`: with code 0 */
  lastExit?: { at: string; text: string; isClean: boolean };
  /**
   * only during the short pause after the loss of its host, or while a host is late to take it: what else
   * keeps it from starting, or an empty text
   */
  obstacle?: string;
  /** only if the kernel has killed one of its processes for memory: the last time, to a minute */
  outOfMemoryAt?: string;
  /**
   * only if it is unhealthy and is never stopped for that, since it writes to a volume or has
   * `unhealthy: keep`
   */
  isLeftRunning?: boolean;
  /** only if its service was scaled down, and it keeps serving until the remaining replicas are ready */
  isSurplus?: boolean;
  /** only if its service has `autoscale` */
  autoscale?: AutoscaleInfo;
  /** the application refuses the request of its `check`, as with status 404, so waiting will not help */
  isCheckRefused?: boolean;
  /** it is unhealthy because it fails shoal's first request, as with status 500 at its front page */
  failsRequests?: boolean;
  /** number of its version in the service's history; null if that version is no longer kept */
  version?: number | null;
  /** one line that explains a state other than `running`, or warns about a running task */
  message: string | null;
  /** only on request, and once the host of a task that pulls or starts has answered */
  activity?: TaskStartProgress;
}

/** The progress of a starting task, as its host reports it. */
export interface TaskStartProgress {
  isPulling?: boolean | undefined;
  /** the image that it waits for, or another condition of its start */
  step?: string | undefined;
  /** bytes of the image so far, or the last line of a container that is not healthy yet */
  detail?: string | undefined;
  /** grows while the image is downloaded or unpacked, and begins again with each attempt */
  moves?: number | undefined;
}

export const DEPENDS_ON_CONDITIONS = [
  'service_started',
  'service_healthy',
  'service_completed_successfully',
] as const;
export type DependsOnCondition = (typeof DEPENDS_ON_CONDITIONS)[number];

export interface Dependency {
  /** whole name of the other service, with its stack */
  service: string;
  condition: DependsOnCondition;
  /** restart when an operator's update has replaced the other service's tasks */
  restart: boolean;
  /** false: start even if the other service fails or does not exist */
  required: boolean;
}

export type ServiceUpdateQuery = RolloutOptions & Pick<DeployQuery, 'noBackup'>;
