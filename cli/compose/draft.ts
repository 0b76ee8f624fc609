/**
 * The keys of a compose file as typed values, before they become Docker's ServiceSpec. Keys that are not
 * written are absent.
 */

import type { BackupRetention, BackupSettings } from '../../protocol/base/contract/backups.ts';
import type { DrillSettings } from '../../protocol/base/contract/clones.ts';
import type { FileInput } from '../../protocol/base/contract/files.ts';
import type { DependsOnCondition } from '../../protocol/base/contract/services.ts';
import type {
  Healthcheck,
  PortConfig,
  ResourceAmount,
  RestartPolicy,
  UpdateConfig,
} from '../../protocol/base/contract/spec.ts';
import type { StandbySettings } from '../../protocol/base/contract/standby.ts';
import type { SelinuxRelabel } from '../../protocol/base/formats/selinux.ts';
import type { Lookup } from './read/interpolate.ts';
import type { Position } from './read/position.ts';

export interface ProjectDraft {
  services: Map<string, ServiceDraft>;
  /** services whose profiles are not chosen, with those profiles */
  unchosen?: Map<string, string[]>;
  /** the drafts of those services */
  unchosenDrafts?: Map<string, ServiceDraft>;
  networks?: Map<string, NetworkDraft> | undefined;
  volumes?: Map<string, VolumeDraft>;
  configs?: Map<string, FileDraft>;
  secrets?: Map<string, FileDraft>;
  backup?: BackupDraft | undefined;
  drill?: DrillDraft | undefined;
  site?: string | undefined;
  /** the secrets that backups use, and that no service needs to mount */
  backupSecrets?: FileUseDraft[];
}

/** One command, or one for each service. */
export type BackupCommands = string | Map<string, string>;

/** `x-shoal: {backup: ...}` of the file or of a volume. */
export interface BackupDraft {
  at: Position;
  /** its place in the file, for messages */
  key: string;
  to?: string;
  schedule?: string;
  timezone?: string;
  keep?: BackupRetention;
  beforeRelease?: boolean;
  password?: string;
  credentials?: string;
  before?: BackupCommands;
  after?: BackupCommands;
  exclude?: string[];
  image?: string;
}

/** `x-shoal: {drill: ...}` of the file. */
export interface DrillDraft extends Omit<DrillSettings, 'check'> {
  at: Position;
  check?: BackupCommands;
}

/** A config or secret of the file, with one source of its content. */
export interface FileDraft {
  at: Position;
  /** folder where relative paths begin */
  folder: string;
  /** looks up the variable that contains the content */
  lookup: Lookup;
  /** created outside of this file, so its name has no stack prefix */
  external?: boolean;
  name?: string;
  file?: string;
  content?: string;
  /** name of a variable of the caller */
  environment?: string;
  /** content of a file or folder beside the compose file that was already read */
  taken?: Pick<FileInput, 'content' | 'folder'>;
}

/** The use of a config or secret by a service. */
export interface FileUseDraft {
  at: Position;
  kind: 'config' | 'secret';
  /** its name in the file */
  source: string;
  target?: string;
  uid?: string;
  gid?: string;
  mode?: number;
}

export interface VolumeDraft {
  /** folder where relative paths begin */
  folder: string;
  /** created outside of this file, so its name has no stack prefix */
  external?: boolean;
  /** tasks on several hosts may write it at the same time */
  isShared?: boolean;
  /** all replicas use this one volume */
  isOnSameHost?: boolean;
  name?: string;
  driver?: string;
  backup?: BackupDraft;
  /** options of the driver */
  options?: Map<string, string>;
  labels?: Map<string, string>;
  /** `at`: the position of the last of these settings */
  standby?: Partial<StandbySettings> & { at: Position };
}

/** One entry of a service's `volumes` or `tmpfs`. */
export interface MountDraft {
  at: Position;
  /** folder where relative paths begin */
  folder: string;
  type: 'volume' | 'bind' | 'tmpfs';
  /** name of the volume, or host path of the bind mount; empty for `tmpfs` */
  source: string;
  target: string;
  readOnly: boolean;
  /** the SELinux label that a bind mount asks for */
  relabel?: SelinuxRelabel | undefined;
  /** `create_host_path` of a bind mount */
  mayCreate?: boolean | undefined;
  /** `x-shoal: {shared: true}` of a bind mount */
  isShared?: boolean | undefined;
  /** `x-shoal: {data: true}` of a bind mount */
  isData?: boolean | undefined;
  /** Docker's options for this type */
  options: object | undefined;
}

export interface NetworkDraft {
  /** plain containers may join this network */
  attachable?: boolean;
  /** the network may exist only while the mesh encrypts */
  encrypted?: boolean;
  /** containers on this network cannot reach addresses outside of the mesh */
  internal?: boolean;
  /** the host address of those ports of its services that name none */
  portAddress?: string;
  /** shared by all stacks that use this name */
  external?: boolean;
  name?: string;
}

/** The use of a network by a service. */
export interface AttachmentDraft {
  at: Position;
  /** more names of the service on this network */
  aliases: string[];
  /** the fixed address that the file asks for; not applied, since hosts choose the addresses */
  address?: string | undefined;
}

/** A published port. With `address`, the port is open only at that address of the host. */
export interface PortDraft extends PortConfig {
  at: Position;
  address?: string;
  /** the file names the address 0.0.0.0 */
  isIpv4?: true;
  /** the file says `mode: ingress` */
  saysIngress?: true;
}

/** An entry of `links`: a service that this service reaches by name. */
export interface LinkDraft {
  at: Position;
  service: string;
  /** the name under which the linked service is reached */
  alias: string;
}

/**
 * A namespace or the volumes that a container shares with the host, or with a container of another service.
 */
export interface ShareDraft {
  at: Position;
  /** Docker's word, such as `host` */
  mode?: string;
  service?: string;
  /** only for volumes */
  isReadOnly?: boolean;
}

/** An image to build. */
export interface BuildDraft {
  at: Position;
  /** where relative paths begin */
  folder: string;
  context?: string;
  dockerfile?: string;
  /** text of the Dockerfile */
  inline?: string;
  /** flags of `docker build`, by the key that they come from */
  flags: Map<string, string[]>;
  /** `additional_contexts`, by their names */
  contexts?: Map<string, PathDraft>;
  /** SSH keys by their ids; an empty path stands for the user's SSH agent */
  ssh?: Map<string, PathDraft>;
  secrets?: FileUseDraft[];
}

export interface PathDraft extends TextDraft {
  /** where a relative path begins */
  folder: string;
}

interface TextDraft {
  text: string;
  at: Position;
}

/** A number of tasks. */
export interface CountDraft {
  count: number;
  at: Position;
}

/** An entry of `depends_on`: a service that this service waits for. */
export interface DependencyDraft {
  at: Position;
  condition?: DependsOnCondition;
  required?: boolean;
  restart?: boolean;
}

/** A file with variables or labels of a service. */
export interface EnvFileDraft {
  at: Position;
  /** folder where relative paths begin */
  folder: string;
  /** looks up the variables that the file's values may use */
  lookup: Lookup;
  /** as the compose file has it */
  path: string;
  isRequired: boolean;
  /** values are taken as written, with their quotes and `$` */
  isRaw: boolean;
}

/** The values of variables. Null removes the variable from the image's environment. */
export type Variables = Map<string, string | null>;

export interface ServiceDraft {
  at: Position;
  image?: string;
  build?: BuildDraft | undefined;
  /** id of an earlier build of `image`, which the hosts have */
  built?: string;
  entrypoint?: string[];
  command?: string[];
  environment?: Variables;
  envFiles?: EnvFileDraft[];
  dependsOn?: Map<string, DependencyDraft>;
  labelFiles?: EnvFileDraft[];
  /** the service is deployed only if one of these is chosen */
  profiles?: string[];
  containerName?: { name: string; at: Position };
  links?: LinkDraft[];
  scale?: CountDraft;
  networkMode?: ShareDraft;
  pid?: ShareDraft;
  ipc?: ShareDraft;
  volumesFrom?: ShareDraft[];
  ports?: PortDraft[];
  /** the TCP ports of `expose`, as ranges */
  expose?: { at: Position; first: number; last: number }[];
  healthcheck?: HealthcheckDraft;
  labels?: Map<string, string>;
  restart?: RestartPolicy;
  pullPolicy?: string;
  /** whether tasks may move to hosts that join or return */
  rebalance?: boolean;
  once?: boolean;
  runs?: string;
  /** what happens to a container that fails its health check */
  unhealthy?: 'restart' | 'keep';
  /** `x-shoal: {update: ...}`, as the value of its label */
  autoUpdate?: string;
  /** `x-shoal: {autoscale: ...}`, as the value of its label */
  autoscale?: string;
  /** the entries of its label for backups */
  backups?: BackupSettings[];
  readsMetrics?: boolean;
  watchesRequests?: boolean;
  schedule?: TextDraft;
  timezone?: TextDraft;
  /** whole seconds */
  timeout?: TextDraft;
  /** `x-shoal: {socket: read-only}` */
  readsSocket?: boolean;
  allowsOtherWriters?: boolean;
  /** all replicas use the same named volumes */
  isOnSameHost?: boolean;
  /**
   * options that the engine applies: place in Docker's TaskTemplate, such as `ContainerSpec.User` -> value
   */
  options?: Map<string, unknown> | undefined;
  networks?: Map<string, AttachmentDraft> | undefined;
  volumes?: MountDraft[];
  /** the folders that it reads and other services write, as the value of their label */
  readsFolders?: string;
  tmpfs?: MountDraft[];
  files?: FileUseDraft[];
  deploy?: DeployDraft;
}

export interface HealthcheckDraft extends Healthcheck {
  disable?: boolean;
}

export interface DeployDraft {
  mode?: 'replicated' | 'global' | 'replicated-job' | 'global-job';
  replicas?: CountDraft;
  labels?: Map<string, string>;
  resources?: { limits?: ResourceAmount; reservations?: ResourceAmount };
  placement?: { constraints?: string[]; spreadOver?: string[]; maxReplicas?: number };
  endpointMode?: 'vip' | 'dnsrr';
  update?: UpdateConfig;
  rollback?: UpdateConfig;
  restart?: RestartPolicy;
}
