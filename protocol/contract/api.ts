/**
 * shoal's HTTP API on the agent's socket, under /shoal/v1, as the agent, the command line and tests share it. Requests and
 * answers are JSON; errors are `{ error: Failure }` with the status of errors.ts. This file has types only.
 */

import type { Kept } from '../effect.ts';
import type { HostId, MeshId } from '../identity.ts';
import type { Load } from '../load.ts';
import type { Backup, NetworkInput } from './backup.ts';
import type { DomainRoutes } from './domains.ts';
import type { Failure } from './errors.ts';
import type { FileInput, StoredFile } from './files.ts';
import type { HostInfo, HostState, NetworkInfo } from './hosts.ts';
import type { DnsAnswer, DnsPlaces } from './names.ts';
import type { DeployPlan, DeployResult, VersionInfo } from './results.ts';
import type {
  CopyRequest,
  ExecRequest,
  ImageDataRequest,
  VolumeDataRequest,
  VolumeMoveRequest,
} from './sessions.ts';
import type { ServiceChange, ServiceSpec } from './spec.ts';
import type { EventGap, EventInfo, LogLine } from './streams.ts';

export type { Backup, BackupFile, BackupHost, BackupService, BackupVolume, NetworkInput } from './backup.ts';
export type { HostInfo, HostState, NetworkInfo } from './hosts.ts';
export type { DnsAnswer, DnsPlaces } from './names.ts';
export type { DeployPlan, DeployResult, Difference, PlannedTask, VersionInfo } from './results.ts';
export type {
  CopyRequest,
  ExecRequest,
  FileInfo,
  ImageDataRequest,
  VolumeDataRequest,
  VolumeMoveRequest,
} from './sessions.ts';
export type { EventGap, EventInfo, LogLine } from './streams.ts';

export const API_PREFIX = '/shoal/v1';

/** All routes: `METHOD path` with its query or body, and with `out`, the type of `data` in the answer. */
export interface Routes extends DomainRoutes {
  'GET /ping': { out: Ping };
  'POST /init': { out: Membership };
  'POST /join': { body: { invite: string }; out: Membership };
  'POST /invite': {
    body: { role?: 'operator' | 'worker'; expiresMs?: number; uses?: number };
    out: { invite: string };
  };
  'POST /leave': { body: { keep?: boolean; force?: boolean }; out: { left: true } };
  /** keys: include this host's private keys */
  'GET /backup': { query: { keys?: boolean }; out: Backup };
  'GET /hosts': { out: HostInfo[] };
  'GET /hosts/:host': { out: HostInfo };
  'POST /hosts/:host/availability': { body: { availability: 'active' | 'pause' | 'drain' }; out: HostInfo };
  'POST /hosts/:host/labels': { body: { set?: Record<string, string>; remove?: string[] }; out: HostInfo };
  /** secrets: names of those that the host could read */
  'DELETE /hosts/:host': { out: { removed: string; secrets?: string[] } };
  /**
   * prune: remove the stack's other services; exact: also reset settings that compose files cannot express, and take keys that
   * nothing applies, as older backups hold some; files: content of configs and secrets of the services, which ends with them
   */
  'POST /deploy': {
    body: { stack?: string; services: ServiceSpec[]; prune?: boolean; exact?: boolean; files?: FileInput[] };
    out: DeployResult[];
  };
  /** Answers what such a deploy would do, and changes nothing. */
  'POST /deploy/plan': {
    body: { stack?: string; services: ServiceSpec[]; prune?: boolean; files?: FileInput[] };
    out: DeployPlan[];
  };
  'GET /services': { query: { stack?: string }; out: ServiceInfo[] };
  'GET /services/:service': { out: ServiceDetail };
  /** notes: as those of a deploy */
  'POST /services/:service/scale': { body: { replicas: number }; out: ServiceInfo & { notes?: string[] } };
  'POST /services/:service/update': { body: ServiceChange; out: DeployResult };
  /** to: a version number of the history; default: the version before the last change */
  'POST /services/:service/rollback': { body: { to?: number }; out: DeployResult };
  /** newest first; the first one is the present version */
  'GET /services/:service/history': { out: VersionInfo[] };
  /** volumes: those that no service uses any more; their data stays */
  'DELETE /services/:service': { out: { removed: string[]; volumes?: string[] } };
  'DELETE /stacks/:stack': { out: { removed: string[]; volumes?: string[] } };
  /** sizes: also measure them, which may take minutes */
  'GET /volumes': { query: { sizes?: boolean }; out: VolumeInfo[] };
  'GET /volumes/:volume': { query: { sizes?: boolean }; out: VolumeInfo };
  /** Deletes the data: on all hosts, or only the copy of `host`. Refused while a task has it. */
  'DELETE /volumes/:volume': { query: { host?: string }; out: { removed: string; hosts: string[] } };
  /**
   * Makes the copy of this host the data that tasks have. Other copies stay as they are. isShared: all tasks have it, as a restore
   * knows; by default that depends on the services
   */
  'POST /volumes/:volume/use': { body: { host: string; isShared?: boolean }; out: VolumeInfo };
  /** Gives up the copy of a lost host, and deletes nothing. Refused while the host is heard. */
  'POST /volumes/:volume/forget': { body: { host: string }; out: VolumeInfo };
  /** kind: `config`, `secret` or `login` */
  'GET /files/:kind': { out: StoredFile[] };
  /** Stores new content. updated: services that get it now, one task after the other. stack: owner, when a backup is restored */
  'POST /files': {
    body: FileInput & { stack?: string | null };
    out: StoredFile & { updated: DeployResult[] };
  };
  /** replaces the labels that Docker's clients see at a config or secret */
  'POST /files/:kind/:name/labels': { body: { labels: Record<string, string> }; out: null };
  /** makes a network as `docker network create` does */
  'POST /networks': { body: NetworkInput; out: null };
  /**
   * Stores a login for all hosts, once the registry has accepted it. unchecked: why this host could not ask the registry; null: it did
   */
  'POST /logins': {
    body: { registry: string; username: string; password: string };
    out: StoredFile & { unchecked: string | null };
  };
  /** Refused while a service uses it. */
  'DELETE /files/:kind/:name': { out: { removed: string } };
  /** service: names as in `GET /targets/:names`, separated by commas */
  'GET /tasks': { query: { service?: string; host?: string; all?: boolean }; out: TaskInfo[] };
  /** :task is SERVICE.SLOT. Answers once the host has begun; the old container serves until the new one is healthy. */
  'POST /tasks/:task/restart': { out: { restarting: string } };
  /** Measures for a second. `silent` names hosts that do not answer within 4 s. */
  'GET /usage': { out: UsageInfo };
  /** Tries every pair of hosts, over their own network and over that of the containers. Takes some seconds. */
  'GET /network': { out: NetworkInfo };
  'GET /inspect/:name': {
    out: { type: 'service' | 'host' | 'task'; object: ServiceDetail | HostInfo | TaskInfo };
  };
  /**
   * Finds out what names stand for, separated by commas. The agent looks for each as SERVICE, SERVICE.SLOT, STACK and HOST,
   * in this order; `stack:NAME` and `host:NAME` choose one kind.
   */
  'GET /targets/:names': { out: TargetInfo[] };
  /** :target is SERVICE or SERVICE.SLOT. */
  'GET /why/:target': { out: WhyInfo[] };
  'GET /dns/:name': { query: { type?: string }; out: DnsAnswer };
  'GET /dns': { out: DnsPlaces };
  /**
   * Streams LogLine as JSON, one a line, without an envelope. :service: names as in `GET /targets/:names`; follow: wait for
   * new lines; untilEnd: with follow, end when the last task has ended; previous: only ended tasks; host: only its tasks;
   * sinceMs: Unix time.
   */
  'GET /services/:service/logs': {
    query: {
      follow?: boolean;
      untilEnd?: boolean;
      previous?: boolean;
      tail?: number;
      sinceMs?: number;
      host?: string;
    };
    out: LogLine;
  };
  /** Streams events like log lines, oldest first. Times are in Unix ms; following begins now unless `sinceMs` is given. */
  'GET /events': {
    query: { follow?: boolean; sinceMs?: number; untilMs?: number; service?: string; host?: string };
    out: EventInfo | EventGap;
  };
  /** Upgrades the connection to `shoal-exec` instead of answering, see exec-frames.ts. */
  'POST /exec': { body: ExecRequest; out: never };
  /** Upgrades like /exec, with a tar as input or output. If the exit code is not 0, stderr has the reason. */
  'POST /copy': { body: CopyRequest; out: never };
  /** Upgrades like /copy. The tar has a trailer (agent/volume-data/trailer.ts), without which it cannot be written back. */
  'POST /volume-data': { body: VolumeDataRequest; out: never };
  /** :image is a name. Tells whether the engine of this host has it. */
  'GET /images/:image': { out: { isHere: boolean } };
  /** Upgrades like /copy: the engine of this host gets an image, and other hosts get it from there. */
  'POST /image-data': { body: ImageDataRequest; out: never };
  /** Upgrades like /copy. Each line of the output counts the bytes that were copied. The end of the connection ends the move. */
  'POST /volume-move': { body: VolumeMoveRequest; out: never };
}

/** The form of every JSON answer. */
export interface Envelope<T> {
  data: T;
  freshness: Freshness;
  /** for commands: the change is saved on this host, and on `others` of `of` live neighbours */
  kept?: Kept;
  /** for a deploy: other services of the stack, which run on */
  notInFile?: string[];
}

/** How fresh an answer is: the host that answered, and when each other host was last heard. */
export interface Freshness {
  host: string;
  hosts: { name: string; id: HostId; state: HostState; heardMsAgo: number | null }[];
  /** names of hosts that did not answer, so their news may be missing */
  silent: string[];
  /** faults of the answering host, such as its engine or store, one line each */
  warnings: string[];
}

export interface ErrorBody {
  error: Failure;
}

export interface Ping {
  version: string;
  host: string;
  id: HostId;
  mesh: MeshId | null;
  /** false until the first view is loaded */
  ready: boolean;
}

export interface Membership {
  mesh: MeshId;
  host: string;
  id: HostId;
}

export interface ServiceInfo {
  id: string;
  name: string;
  stack: string | null;
  mode: 'replicated' | 'global' | 'replicated-job' | 'global-job';
  /** name that people use, `nginx:1.29` */
  image: string;
  /** digest that all tasks run, `sha256:...`; null: each host runs its own image of that name; absent from older agents */
  digest?: string | null;
  running: number;
  desired: number;
  ports: string[];
  /** grows with every change, see rule R4 */
  version: number;
  /** id of an older service with the same name, which holds it; else null (rule R3) */
  conflict: string | null;
  update: 'updating' | 'paused' | null;
  /**
   * what the update does now, or why it has stopped or gone back, in one line; null if there is nothing to say; absent from older
   * agents
   */
  progress?: string | null;
  /** the service is at its former version again, since the new one has failed */
  wentBack?: boolean;
  /** first task that does not run as wanted, and why; null if all do or nothing is known yet */
  message: string | null;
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
  /** exit code of a task that has ended for good; -1: not known, as when it never started; absent from older agents */
  exitCode?: number | null;
  /** one line that explains a state other than `running`, or warns about a running task */
  message: string | null;
}

/**
 * One name and what it stands for. `services`: the service itself, that of the task, those of the stack, or those with
 * tasks on the host.
 */
export interface TargetInfo {
  name: string;
  kind: 'service' | 'task' | 'stack' | 'host';
  services: { id: string; name: string }[];
}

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
  silent: { host: string; reason: string }[];
}

/**
 * A named volume. Each replica of a service has one of its own: `shop_data`, `shop_data.2` ... A folder that a service writes to
 * counts as a volume too, named by its path.
 */
export interface VolumeInfo {
  name: string;
  /** host on which its tasks run; null: none yet, or one volume on each host for a global service */
  host: string | null;
  hostId: HostId | null;
  /** services that name it; the data of a task that was scaled away waits for the next one */
  services: string[];
  /** those whose tasks have it now */
  usedBy: string[];
  /** it is on a file server, which other hosts reach as well */
  isRemote: boolean;
  /** hosts with data; after a partition there may be several */
  copies: {
    host: string;
    hostId: HostId;
    state: HostState;
    /** ISO time in UTC: since when the mesh knows this copy */
    since: string;
    /** tasks have this copy */
    isUsed: boolean;
    /** null: not measured */
    bytes: number | null;
  }[];
}

export interface WhyInfo {
  task: string;
  holder: string | null;
  state: TaskState;
  message: string | null;
  bids: { host: string; score: number; term: number; won: boolean }[];
  /** hosts that could not take the task, and the constraint that refused it */
  refused: { host: string; filter: string; reason: string }[];
  /** published loads from which hosts were ranked */
  loads: { host: string; load: Load | null; ageMs: number | null; tasks: number }[];
}
