/**
 * Docker's ServiceSpec (Engine API, swarm mode), as far as the core reads it. Other keys are stored and served back
 * unchanged, so the types allow them.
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
  /** tasks that run to their end, `MaxConcurrent` at a time (default 1) until `TotalCompletions` have finished */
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

/** MaxReplicas: on one host; 0: any number. SpreadDescriptor: an attribute of hosts, such as `node.labels.zone`. */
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

/** Command replaces the image's entrypoint, Args its command. Env as KEY=VALUE. StopGracePeriod in nanoseconds. */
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

export const STACK_LABEL = 'com.docker.stack.namespace';
/** label with the image as written in the compose file, as `docker stack deploy` sets it */
export const IMAGE_LABEL = 'com.docker.stack.image';
/** label with the `pull_policy` of the compose file: `always`, `missing` or `never` */
export const PULL_POLICY_LABEL = 'shoal.pull-policy';
/** Label of a service, `true` or `false`: whether its tasks may move to hosts that come (rule C43). */
export const REBALANCE_LABEL = 'shoal.rebalance';
/** Label of a service: `true` if its tasks start although other containers write their volumes (rule D16). */
export const OTHER_WRITERS_LABEL = 'shoal.allow-other-writers';
/** Label of a service: `true` if its tasks may read the metrics of all agents. */
export const METRICS_LABEL = 'shoal.metrics';
/**
 * Label with what the ServiceSpec has no key for: parts of the body of Docker's create call, as JSON, such as
 * `{"HostConfig":{"CpuShares":512}}`
 */
export const CREATE_LABEL = 'shoal.create';
/** label of a container whose image an operator built; its value is the id of the image */
export const BUILT_ID_LABEL = 'shoal.built';
/** label of a container: `true` if its mount of `docker.sock` means the bare engine, not the mesh */
export const ENGINE_SOCKET_LABEL = 'shoal.engine-socket';
/** label of a container: `read-only` if its mount of `docker.sock` may only read */
export const SOCKET_LABEL = 'shoal.socket';
/** label of a service with those of its networks that plain containers may join, as in `shop_front,edge` */
export const ATTACHABLE_LABEL = 'shoal.attachable';
/** label of a one-off service that `shoal run` made, and of its container; its value is the name of the original service */
export const ONE_OFF_LABEL = 'shoal.run';

/** option of a network attachment (`DriverOpts`): containers with no other networks do not reach out of the mesh */
export const INTERNAL_OPTION = 'shoal.internal';

/**
 * Splits the path of a key into its names. Options that Docker's specification has no key for are labels, such as
 * `ContainerSpec.Labels.shoal.pid`; there `shoal.pid` is one name.
 */
export const namesIn = (path: string): string[] => path.split(/(?<!\.shoal)\./);

/** Values of `--pull`, which takes the place of `pull_policy` for the lookups of one command. */
export const PULL_CHOICES = ['always', 'missing', 'never'] as const;
export type PullChoice = (typeof PULL_CHOICES)[number];

/** Changes of `shoal update`. Missing keys change nothing. */
export interface ServiceChange {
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

/** label of a volume in a specification: `true` if tasks on several hosts may write it at once */
export const SHARED_LABEL = 'shoal.shared';
/** label of a volume in a specification: `true` if all replicas use this one volume, and so run on its host */
export const SAME_HOST_LABEL = 'shoal.same-host';
/**
 * Label of a service with its volumes that were made outside of the stack, as in `data,media`: all replicas have the same ones. In the
 * mounts it would replace the containers of services that were deployed without it.
 */
export const EXTERNAL_LABEL = 'shoal.external';

/** Docker's names for volumes, with room for the number of a replica. */
export const VOLUME_NAME = /^[a-zA-Z0-9][\w.-]{0,99}$/;
