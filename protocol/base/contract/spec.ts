/**
 * Docker's ServiceSpec (Engine API, swarm mode), as far as the core reads it. Other keys are stored and
 * served back unchanged, so the types allow them.
 */
export interface ServiceSpec {
  Name: string;
  Labels?: Record<string, string>;
  TaskTemplate: TaskTemplate;
  Mode?: ServiceMode;
  UpdateConfig?: UpdateConfig;
  RollbackConfig?: UpdateConfig;
  EndpointSpec?: EndpointSpec;
  Networks?: unknown[];
  [key: string]: unknown;
}

export interface ServiceMode {
  Replicated?: { Replicas: number };
  Global?: Record<string, never>;
  /**
   * tasks that run to their end, `MaxConcurrent` at a time (default 1) until `TotalCompletions` have finished
   */
  ReplicatedJob?: { MaxConcurrent?: number; TotalCompletions?: number };
  /** one such task on each host */
  GlobalJob?: Record<string, never>;
  [key: string]: unknown;
}

export interface TaskTemplate {
  ContainerSpec: ContainerTemplate;
  Resources?: { Limits?: ResourceAmount; Reservations?: ResourceAmount; [key: string]: unknown };
  RestartPolicy?: RestartPolicy;
  Placement?: Placement;
  ForceUpdate?: number;
  [key: string]: unknown;
}

/** Parallelism 0: all tasks at a time. Delay and Monitor in nanoseconds. A rollback cannot be rolled back. */
export interface UpdateConfig {
  Parallelism?: number;
  Delay?: number;
  Monitor?: number;
  FailureAction?: 'pause' | 'continue' | 'rollback';
  MaxFailureRatio?: number;
  Order?: 'stop-first' | 'start-first';
  [key: string]: unknown;
}

/**
 * MaxReplicas: on one host; 0: any number. SpreadDescriptor: an attribute of hosts, such as
 * `node.labels.zone`.
 */
export interface Placement {
  Constraints?: string[];
  Preferences?: { Spread?: { SpreadDescriptor: string } }[];
  MaxReplicas?: number;
  [key: string]: unknown;
}

/** NanoCPUs: 10^9 = one core; MemoryBytes: bytes; Pids: number of processes, only in limits. */
export interface ResourceAmount {
  NanoCPUs?: number;
  MemoryBytes?: number;
  Pids?: number;
  [key: string]: unknown;
}

/** Delay and Window in nanoseconds, as everywhere in Docker's API. Condition defaults to 'any'. */
export interface RestartPolicy {
  Condition?: 'none' | 'on-failure' | 'any';
  Delay?: number;
  MaxAttempts?: number;
  Window?: number;
  [key: string]: unknown;
}

/**
 * Command replaces the image's entrypoint, Args its command. Env as KEY=VALUE. StopGracePeriod in
 * nanoseconds.
 */
export interface ContainerTemplate {
  Image: string;
  Command?: string[];
  Args?: string[];
  Env?: string[];
  Labels?: Record<string, string>;
  Hostname?: string;
  Dir?: string;
  User?: string;
  Init?: boolean;
  StopSignal?: string;
  StopGracePeriod?: number;
  Healthcheck?: Healthcheck;
  [key: string]: unknown;
}

/** Docker's HealthConfig: Test is ['NONE'], ['CMD', ...] or ['CMD-SHELL', text]; durations in nanoseconds. */
export interface Healthcheck {
  Test?: string[];
  Interval?: number;
  Timeout?: number;
  StartPeriod?: number;
  /** used by Docker 25 and newer; older versions always use `Interval` */
  StartInterval?: number;
  Retries?: number;
  [key: string]: unknown;
}

interface EndpointSpec {
  Mode?: string;
  Ports?: PortConfig[];
  [key: string]: unknown;
}

/** PublishedPort absent or 0: the engine chooses one. PublishMode 'host' binds it on the task's own host. */
export interface PortConfig {
  Name?: string;
  Protocol?: 'tcp' | 'udp';
  TargetPort: number;
  PublishedPort?: number;
  PublishMode?: 'host' | 'ingress';
  [key: string]: unknown;
}

/** Values of `--pull`, which takes the place of `pull_policy` for the lookups of one command. */
export const PULL_CHOICES = ['always', 'missing', 'never'] as const;
export type PullChoice = (typeof PULL_CHOICES)[number];

/** Changes of `shoal update`. Missing keys change nothing. */
export interface ServiceSpecPatch {
  image?: string;
  /** says whether the tag of `image` is looked up */
  pull?: PullChoice;
  /** variables to set, NAME=value */
  envAdd?: string[];
  /** names of variables to remove; missing ones are no error */
  envRemove?: string[];
  replicas?: number;
  /** replace every container even if nothing else changes */
  force?: boolean;
  /** version that the client has read; another present version gives STALE_VERSION (rule R4) */
  version?: number;
}
