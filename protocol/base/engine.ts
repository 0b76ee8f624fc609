/**
 * The core's requests to a container engine, and the engine's reports. Results are events, never promises.
 */

import type { Healthcheck } from './contract/spec.ts';
import type { FrontPageProbes } from './formats/probed.ts';
import type { SelinuxRelabel } from './formats/selinux.ts';
import type { Millis } from './time.ts';

/** Names one claim: `${slot}|${generation}`. The container has it in the label `shoal.claim`. */
export type ClaimId = string;

/**
 * A host requirement of a service: `path:/dev/ttyUSB0`, `runtime:nvidia`, `platform:linux/arm64`,
 * `gpu:nvidia`, or `mount:` with a shared folder and its mount point.
 */
export type HostRequirement = `${'path' | 'mount' | 'runtime' | 'platform' | 'gpu' | 'image'}:${string}`;

/**
 * `always`: pull the image even if it is present, since its tag may have moved. `never`: use only a present
 * image. `mesh`: no registry has the image, so another host gives it.
 */
export type PullPolicy = 'always' | 'never' | 'mesh';

export type EngineOp =
  /** make the image present; answers `pulled` or `pullFailed` */
  | { op: 'pull'; image: string; policy?: PullPolicy; platform?: string }
  /** check whether this host meets these requirements; answers `looked` */
  | { op: 'look'; requirements: HostRequirement[] }
  /**
   * create and start; answers `started` or `startFailed`; adopts a container of ours that already has the
   * name
   */
  | { op: 'start'; container: ContainerPlan }
  /**
   * stop, kill after the grace, remove; answers `gone`; may be repeated, and the engine retries until it is
   * done.
   * `keep`: do not remove the container, so that its output can still be read; `changed` then reports how it
   * ended;
   * `kill`: it is frozen, and must not run for another moment;
   * `unneeded`: volumes that the image has filled, and that go with the container if they are still untouched
   */
  | {
      op: 'stop';
      name: string;
      claim: ClaimId;
      graceMs: number;
      keep?: boolean;
      kill?: boolean;
      unneeded?: string[];
    }
  /**
   * freeze or thaw a container, whatever else is under way; no answer, and the engine retries until it is
   * done (rule F8)
   */
  | { op: 'fence'; name: string; isFrozen: boolean }
  /** list every container of ours again; answers `inventory` */
  | { op: 'inventory' };

/** One container to create. The engine never restarts it: the agent decides about restarts (rule C11). */
export interface ContainerPlan {
  name: string;
  claim: ClaimId;
  image: string;
  /**
   * start the ended container with this name again; if it does not fit this plan, the start fails and it
   * stays (rule C70)
   */
  isKept?: true;
  /** replaces the image's entrypoint; an empty list removes it */
  command?: string[];
  /** replaces the image's command */
  args?: string[];
  env: string[];
  /** labels of the service and of the task; the engine adds the owner's (`agent/drivers/engine/owner.ts`) */
  labels: Record<string, string>;
  ports: PortPlan[];
  volumes?: VolumePlan[];
  /** the files and folders of the host that the container mounts (rule D25) */
  folders?: BindMountPlan[];
  /** anonymous volumes, whose paths only the engine knows (rule D18) */
  unnamed?: AnonymousVolumePlan;
  /** the engine starts the container only if no other writer of its volumes blocks it (rule D16) */
  soleWriter?: SoleWriterPlan;
  /** configs and secrets, whose content the agent reads from the core and mounts */
  files?: FileMountPlan[];
  /** SELinux labels of bind mounts, by source */
  relabels?: Record<string, SelinuxRelabel>;
  /** absent: the engine's default network */
  attach?: NetworkAttachment;
  /** all other options of the service; engines other than Docker apply what they can */
  options: ContainerOptions;
  /** resolver addresses and search domains for the container */
  dns: string[];
  dnsSearch: string[];
}

export interface BindMountPlan {
  path: string;
  /** the task keeps data there */
  isWritten: boolean;
  /** only for a folder that all hosts share: its mount point (rule D26) */
  sharedAt?: string;
}

/**
 * A path that no longer leads to what a running container has mounted. `bare`: its disk is not mounted;
 * `accepted`: replaced, and an operator has agreed.
 */
export interface StaleBindMount {
  claim: ClaimId;
  path: string;
  isWritten: boolean;
  change: 'replaced' | 'accepted' | 'gone' | 'bare';
}

/** The answer of a host about the bind mounts of a deploy. */
export interface BindMountFindings {
  /** the file systems that the paths lie on; `isFile`: the path is no folder */
  mounts: { path: string; point: string; type: string; isFile: boolean | undefined }[];
  stale: StaleBindMount[];
  /** the paths that the host certainly lacks */
  missing?: string[] | undefined;
}

/**
 * A volume that the image declares, or a mount without a source. `isKept`: it outlives updates, and its
 * container's removal.
 */
export interface AnonymousVolume {
  path: string;
  volume: string;
  isKept: boolean;
  /** `aof`: an append-only file of Redis or Valkey; absent: the agent cannot see the files */
  holds?: 'nothing' | 'files' | 'aof' | undefined;
  /** Redis or Valkey has its snapshot here, or will write it here when it stops */
  hasRdb?: boolean | undefined;
  /** the container's image has filled it, so it is kept only once a task has written there too */
  isSeeded?: boolean | undefined;
  /** in a plan: only the image with this id takes it over, since a tag may have moved */
  onlyImage?: string | undefined;
}

export interface AnonymousVolumePlan {
  /**
   * volumes of earlier containers; the engine mounts those at whose paths the container would get a new one
   */
  inherited: AnonymousVolume[];
  /** false: all volumes end with the task's last container */
  mayKeep: boolean;
  /**
   * the Compose container whose volumes a slot's first task takes over; `mayWait`: the start is blocked while
   * it runs
   */
  compose?: { project: string; service: string; number: string; mayWait: boolean };
}

/** A task that writes volumes, with what `volumes/writers.ts` needs to judge their other writers. */
export interface SoleWriterPlan {
  volumes: string[];
  /** null: a task of a global service, whose slot changes with the identity of its host */
  slot: string | null;
  /** id and name of its service */
  service: string;
  name: string;
  stack: string | null;
  image: string;
  /** ids of the other services of its compose file */
  partners: string[];
  /** the names of the other services that its stack has now, by id */
  living: Record<string, string>;
}

/** A running container that writes volumes. `claim` and `service` are null unless an agent has started it. */
export interface VolumeWriterContainer {
  container: string;
  image: string;
  volumes: string[];
  claim: ClaimId | null;
  service: string | null;
  /** its stack, or its Compose project */
  stack: string | null;
  isOneOff: boolean;
  /** for a one-off command: the services whose server it runs */
  serverOf?: string[] | undefined;
}

/**
 * A volume that the container mounts. Without `mayCreate` it must exist: the start fails if it is missing.
 */
export interface VolumePlan {
  name: string;
  mayCreate: boolean;
  /** labels of a new volume */
  labels?: Record<string, string>;
  /** the driver and options with which the volume is created; absent: a folder that the engine keeps */
  made?: { driver: string; options: Record<string, string> };
}

/**
 * A config or secret in a container. `version`: id of its content, so that no request to an engine contains a
 * secret.
 */
export interface FileMountPlan {
  version: string;
  /** a secret is not written to disk unencrypted, unless it is or contains a program */
  isSecret: boolean;
  target: string;
  uid: number;
  gid: number;
  mode: number;
  /** a path of this host that is mounted in place of the content, if it is there (rule D6) */
  livePath?: string;
}

/** A path of the host that a container was to mount directly, in place of a version of a config or secret. */
export interface DirectMount {
  version: string;
  path: string;
  /**
   * the inode at the container's start; null: the container got the stored copy instead; empty: the file
   * system has no lasting inodes
   */
  inode: string | null;
}

/** The present state of a file or folder of a Compose project on this host. */
export interface ProjectPathStatus {
  path: string;
  /** null: it is missing */
  inode: string | null;
  /** the versions of configs or secrets that were compared with this path, and have other content */
  differsFrom: string[];
}

/**
 * Part of the body of Docker's container-create call. The named keys are those that other engines read too.
 */
export interface ContainerOptions {
  Hostname?: string;
  WorkingDir?: string;
  User?: string;
  StopSignal?: string;
  /** seconds between the stop signal and the kill */
  StopTimeout?: number;
  Healthcheck?: Healthcheck;
  /** Docker takes the platform as a query parameter, not in the body */
  platform?: string;
  HostConfig?: Record<string, unknown>;
  [key: string]: unknown;
}

/** An engine's network, and the container's address in it. Without an address the engine chooses one. */
export interface NetworkAttachment {
  network: string;
  address?: string;
  /** hardware address; absent: the engine chooses one */
  mac?: string;
  /** short names that the engine's own resolver must pass on to the mesh's DNS */
  leftNames?: string[];
}

/** published 0: the engine chooses a free port. */
export interface PortPlan {
  protocol: 'tcp' | 'udp';
  target: number;
  published: number;
}

export interface ObservedPort extends PortPlan {
  /** the only address of the host at which the port is open; absent: at all of them */
  address?: string;
}

export interface ObservedContainer {
  /** the engine's own id */
  id: string;
  name: string;
  claim: ClaimId;
  /** the container's image: its id on this host, and its digests in registries */
  image?: { id: string; digests: string[] };
  state: 'created' | 'running' | 'exited';
  health: 'none' | 'starting' | 'healthy' | 'unhealthy';
  /**
   * the health check as the engine applies it: the plan's values override the image's; absent: as in the plan
   */
  healthcheck?: Healthcheck;
  /** the shell of its image, which runs a check of the kind `CMD-SHELL`; absent: `/bin/sh -c` */
  shell?: string[];
  /** the container has ended or closed a port right after an early health check (rule C89) */
  isHarmedByCheck?: true;
  /** while it is `starting`: when the engine began its last check, if that has failed; Unix ms */
  checkFailedAt?: Millis;
  /** content of its label `shoal.check` (rule C31) */
  check?: string;
  /** content of its label `shoal.check-origins` */
  checkOrigins?: string;
  /** its answers at the front pages of its service (rule E24) */
  probed?: FrontPageProbes;
  /** it has no health check, and refuses connections at the ports of its service (rule C32) */
  isNotListening?: true;
  /** the TCP ports that it listens on, except on loopback; absent: this host cannot tell (rule C57) */
  listening?: number[];
  /** as given when the container was created */
  stopGraceMs?: Millis;
  exitCode?: number;
  oomKilled?: boolean;
  /**
   * the agent has stopped the container to copy its volume, so its task has neither failed nor finished
   * (rule D14)
   */
  isHalted?: true;
  /** that copy is a move, which does not replace this host's data */
  isHaltedForMove?: true;
  /** it has ended after its stop signal */
  isInterrupted?: true;
  /** it is paused, and not by this agent */
  isPaused?: true;
  hostname?: string;
  /** when it ended: Unix ms by the host's clock */
  endedAt?: Millis;
  /** last line of output of an ended container; absent if there is none or the engine cannot read it */
  lastLine?: string;
  /** output of the last failed health check, as one line */
  probe?: string;
  /** the application refuses the request of the agent's check, as with status 404 (rule C31) */
  isCheckRefused?: boolean;
  /** it fails its first visit, as with status 500 at its front page */
  failsRequests?: true;
  /** the container's own address on its network, reachable from its own host */
  address?: string;
  /** the DNS servers that it was created with */
  resolvers?: string[];
  /**
   * content of its label `shoal.joined`: the containers that it shares a network, processes or volumes with
   */
  joined?: string;
  /** absent: it has no files, or 0.5 has started it */
  livePaths?: DirectMount[];
  /** absent: it has no anonymous volume */
  unnamed?: AnonymousVolume[];
  /** by `volumes_from` it may have an anonymous volume that must outlive it */
  borrowsData?: true;
  /** published ports, with the numbers that the engine chose */
  ports: ObservedPort[];
}

/** Settings of an engine that restrict which files of the host its containers can use. */
export interface EngineConfinement {
  hasSelinux?: true;
  /** with `userns-remap`: the host's ids of a container's root */
  remap?: { uid: number; gid: number };
  isSnap?: true;
}

export interface EngineInfo extends EngineConfinement {
  kind: 'docker' | 'process' | 'none';
  version: string;
  /** changes with every start of the engine (rule C4) */
  startId: string;
  os: string;
  arch: string;
  memoryBytes: number;
  nanoCpus: number;
  /** set by the administrator of the engine */
  labels?: Record<string, string>;
  /** folder of this host with the engine's images and containers, if it has one */
  root?: string;
  /** folder with its images, if they lie outside `root` */
  imagesRoot?: string;
}

export type EngineEvent =
  | { event: 'up'; info: EngineInfo }
  /** reported again with each new reason, until `up` */
  | { event: 'down'; reason: string }
  /** complete list of our containers; sent after `up`, after a gap in the event stream, and on request */
  | { event: 'inventory'; containers: ObservedContainer[] }
  | { event: 'pulled'; image: string }
  | { event: 'pullFailed'; image: string; reason: string }
  /**
   * `missing`: the requirements that this host lacks, as far as its engine can tell; `empty`: empty folders
   */
  | {
      event: 'looked';
      requirements: HostRequirement[];
      missing: HostRequirement[];
      empty?: HostRequirement[];
    }
  | { event: 'started'; container: ObservedContainer }
  /** `isBlocked`: its volumes are not ready, as while another writer runs, which is no failure of the task */
  | { event: 'startFailed'; claim: ClaimId; reason: string; isBlocked?: boolean }
  /** the state or health of one of our containers changed */
  | { event: 'changed'; container: ObservedContainer }
  /** the kernel has killed a process of this container for memory */
  | { event: 'oom'; name: string }
  /** one of our containers no longer exists */
  | { event: 'gone'; name: string; claim: ClaimId };
