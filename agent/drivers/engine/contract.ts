import type { Readable } from 'node:stream';
import type {
  BindMountFindings,
  BindMountPlan,
  EngineEvent,
  EngineOp,
  HostRequirement,
  VolumePlan,
  VolumeWriterContainer,
} from '../../../protocol/base/engine.ts';
import type { TagLookup, TagQuery } from '../../../protocol/views/queries/tags.ts';
import type { ContainerCopyOptions } from './copy.ts';
import type { ContainerCounters } from './counters.ts';
import type { DockerTarget } from './docker/connection.ts';
import type { DialEngine } from './docker/dial.ts';
import type { TrackImageArrival } from './docker/pull.ts';
import type { ExecOptions, ExecSession, TerminalSize } from './exec.ts';
import type { HostUsage } from './host-usage.ts';
import type { LinePiece } from './lines.ts';
import type { ContainerOwner } from './owner.ts';
import type { ParentFolders } from './parents.ts';
import type { EngineTiming } from './timing.ts';

/** `description`: the engine's answer about the image, for clients of Docker's API */
export type TagLookupResult = TagLookup & { description?: unknown };

/** A container uses the volume that was to be deleted. */
export class VolumeInUse extends Error {}

export interface EngineLogLine extends LinePiece {
  stream: 'stdout' | 'stderr';
  /**
   * when the line was written: ISO in UTC, by the host's clock, with the engine's precision; '' if the engine
   * reports no time
   */
  at: string;
}

export interface LogReadOptions {
  /** continue with new lines until `signal` aborts or the container is gone */
  follow: boolean;
  /** return only this many of the last lines */
  tail?: number;
  /** only lines written since then, milliseconds since 1970 */
  sinceMs?: number;
  signal: AbortSignal;
}

export interface ContainerUsage {
  container: string;
  /** CPU usage in thousandths of a core: two busy cores are 2000 */
  cpuMille: number;
  memoryBytes: number;
}

/** How a missing volume is created. */
export interface VolumeShape {
  /** for a volume that binds a folder */
  made?: VolumePlan['made'] | undefined;
  /** for a bind mount */
  parents?: ParentFolders | undefined;
}

export interface StoredVolume {
  name: string;
  /** null: not measured */
  bytes: number | null;
  /** true if the volume holds no data; absent if it does, or if the agent cannot see its files */
  isEmpty?: boolean;
  /** the folder or the path on a file server in which a volume with driver options has its files */
  device?: string;
}

/**
 * `pause` halts the containers that write a volume. `stop` ends all containers with the volume, as
 * `docker stop` does.
 */
export type FreezeMethod = 'pause' | 'stop';

/** Docker's grace period for a container that sets none. */
export const DEFAULT_STOP_GRACE_MS = 10_000;

/** Keeps containers from writing a volume while its files are copied. New containers with the volume wait. */
export interface VolumeFreeze {
  /** containers keep running and writing, since they have prepared the volume for the copy */
  isLoose?: true;
  /** rejects with one line if a container may have written since the freeze began */
  check(): Promise<void>;
  /**
   * The last check before the data is moved. From now on the stopped containers stay stopped, even if the
   * agent dies.
   */
  commit(): Promise<void>;
  /** unpauses the containers, or lets their tasks start again */
  release(): Promise<void>;
}

/** A short freeze of all containers that write some volumes. */
export interface BriefFreeze {
  /** when the freeze of the first writer began, Unix ms */
  sinceMs: number;
  /** Lets the writers go on. Never throws, and may be called again. */
  thaw(): Promise<void>;
  /** After the thaw: rejects with one line if a container may have written during the freeze. */
  check(): Promise<void>;
}

export interface RegistryLogin {
  registry: string;
  username: string;
  password: string;
}

/**
 * `identitytoken`: a token that replaces the password from now on; `unchecked`: why the registry could not be
 * asked
 */
export interface RegistryLoginResult {
  identitytoken?: string | undefined;
  unchecked?: string;
}

/** A container engine, as the agent uses it. The results of operations are events. */
export interface Engine {
  /**
   * Connects, then reports `up`, `inventory` and events. It reconnects for ever, with growing pauses, and
   * reports each outage once, as `down` with a reason in one line.
   */
  start(report: (event: EngineEvent) => void): void;
  /**
   * Never throws: the result is an event. Starts have a timeout, and a stuck container does not delay other
   * containers.
   */
  perform(op: EngineOp): void;
  /** Output of one of our containers, oldest line first. Throws one line if there is no such container. */
  logs(containerName: string, options: LogReadOptions): AsyncIterable<EngineLogLine>;
  /**
   * Where this host reaches a TCP port of one of our running containers now. Rejects with one line if it
   * can't.
   */
  endpoint(containerName: string, port: number): Promise<{ host: string; port: number }>;
  /** Runs a command in one of our running containers. Rejects with one line if it cannot start. */
  exec(containerName: string, options: ExecOptions): Promise<ExecSession>;
  /**
   * Lets the one-off command of the service with this id start, and returns its session. Rejects with one
   * line if no such start waits here, or if it fails. Closing the session kills a command that has input, and
   * leaves any other running.
   */
  attach(service: string, size?: TerminalSize): Promise<ExecSession>;
  /**
   * Resolves a tag to its digest at the registry. Never throws, and answers within 17 s. `login` wins over
   * the stored logins. Null: this engine has no images.
   */
  readTag(query: TagQuery, login?: object): Promise<TagLookupResult | null>;
  /** Asks a registry whether it accepts a login. Rejects with one line if not. */
  checkLogin(login: RegistryLogin): Promise<RegistryLoginResult>;
  /**
   * Reads or writes files of one of our containers, see `copy.ts`. Rejects with one line if that is
   * impossible.
   */
  copy(containerName: string, options: ContainerCopyOptions): Promise<ExecSession>;
  /** Always true for an engine that uses no images. Rejects with one line if the engine is down. */
  hasImage(image: string): Promise<boolean>;
  /** One or several images with their layers, as `loadImage` takes it. Rejects with one line. */
  saveImage(images: string | string[], signal: AbortSignal): Promise<AsyncIterable<Uint8Array>>;
  /** Resolves when the engine has the image. Rejects with one line, also if the data breaks off. */
  loadImage(image: string, data: Readable): Promise<void>;
  /** Digests of the uncompressed layers of an image, from the bottom up. Rejects with one line. */
  imageLayers(image: string): Promise<string[]>;
  /**
   * Chain keys of the layers that this engine has, see `image-archive.ts`. Empty if the engine does not
   * answer.
   */
  layerChains(): Promise<string[]>;
  /** Load of this host, 0 to 1000. */
  usage(): Promise<HostUsage>;
  /**
   * Load of each of our running containers, measured for a moment. Rejects with one line if the engine is
   * down.
   */
  containerUsage(): Promise<ContainerUsage[]>;
  /**
   * The counters of these running containers, by id; cheap enough for every few seconds. Leaves out those
   * that cannot be read.
   */
  counters?(
    containers: readonly { id: string; name: string; hasThreadsRead?: boolean }[],
  ): Promise<Map<string, ContainerCounters>>;
  /**
   * Lists the named volumes that exist, even if shoal did not create them. Measuring sizes may take minutes.
   * `keys` adds the volumes that have one of these keys in a Compose project. Rejects with one line if the
   * engine is down.
   */
  volumes(names: readonly string[], isMeasured: boolean, keys?: readonly string[]): Promise<StoredVolume[]>;
  /**
   * Deletes a volume if it exists, but never a bind mount's folder. Ended containers of this host that mount
   * it go too. Rejects with VolumeInUse if another container uses the volume.
   */
  removeVolume(name: string): Promise<void>;
  /**
   * The folder of this host with the files of a volume, which is created, with `labels`, if it does not
   * exist. Rejects with one line.
   */
  volumeFolder(name: string, labels?: Record<string, string>, shape?: VolumeShape): Promise<string>;
  /** Pauses (by default) or stops the containers of a volume. Rejects with one line if that is impossible. */
  freezeVolume(name: string, means?: FreezeMethod, isForMove?: boolean): Promise<VolumeFreeze>;
  /**
   * Freezes the cgroups of the containers that write these volumes; they thaw soon after `limitMs` even if
   * the agent dies (rule M6). One such freeze at a time. Null or absent: the cgroups are out of reach, so use
   * `freezeVolume`.
   */
  freezeWriters?(volumes: readonly string[], limitMs: number): Promise<BriefFreeze | null>;
  /**
   * Returns a function that reads the TCP ports on which this container listens, except on loopback. Null:
   * its sockets cannot be read.
   */
  listening?(id: string, isRetry: boolean): Promise<(() => Promise<number[]>) | null>;
  /** True while this agent keeps the container with this id paused. */
  isFrozen?(id: string): boolean;
  /** Lists the running containers that write these volumes, of any owner. Absent: the engine cannot tell. */
  writers?(volumes: readonly string[]): Promise<VolumeWriterContainer[]>;
  /**
   * The bind mounts of this host. `find` describes these paths, and the running containers of these services.
   * Absent: the engine mounts nothing.
   */
  folders?: {
    book: {
      knows(path: string): boolean;
      isBare(path: string): boolean;
      accept(path: string): void;
      expectMeant(folders: readonly BindMountPlan[], host: string): Promise<void>;
    };
    find(paths: readonly string[], services: readonly string[]): Promise<BindMountFindings>;
    /** False if the agent runs in a container, and this existing path is only that container's. */
    isOnHost(path: string): Promise<boolean>;
  };
  /** Lists the requirements that this host does not meet. Absent: the engine runs no tasks. */
  lacks?(requirements: readonly HostRequirement[]): Promise<HostRequirement[]>;
  /** Faults of the engine's installation, one line each, for `shoal doctor`. */
  faults?(): string[];
  /** Connects to the engine's Docker API. Absent: the engine has none. */
  dial?: DialEngine;
  /**
   * For a child process that reaches Docker itself. `containerFor` returns the container's id, and rejects as
   * `copy` does.
   */
  docker?: { target: DockerTarget; containerFor(name: string, copy: ContainerCopyOptions): Promise<string> };
  /** Closes connections and watchers, and leaves all containers alone. */
  close(): Promise<void>;
}

export interface EngineOptions {
  /** folder for the containers of the engine `process:`, if its URL names none */
  processDir?: string;
  /**
   * file that lists the containers that are paused or stopped for a copy, for the watchdog and the next agent
   */
  pausedFile?: string;
  /** file that records which folder each bind mount's path has referred to */
  foldersFile?: string;
  /** the agent's socket; the socket that containers get in place of Docker's lies beside it */
  agentSocket?: string;
  /** finds the mesh-wide login for a registry */
  logins?: (registry: string) => string | null;
  /** writes a line for operators to the agent's log, without creating an event */
  log?: (line: string) => void;
  watchArrival?: TrackImageArrival;
  timing?: Partial<EngineTiming>;
}

/** The arguments with which every engine is opened. */
export interface EngineSetup {
  owner: ContainerOwner;
  log: (line: string) => void;
  timing: EngineTiming;
  pausedFile: string | undefined;
  foldersFile?: string | undefined;
  agentSocket: string | undefined;
  logins: EngineOptions['logins'];
  watchArrival?: TrackImageArrival | undefined;
}

/**
 * A container cannot start yet: one of its volumes is written by another container, is being copied, or is
 * not the folder that has its data (rules D16, D14, D25).
 */
export class StartBlocked extends Error {}

/** Another copy has frozen the volume. */
export class VolumeAlreadyFrozen extends Error {
  constructor(volume: string) {
    super(`volume ${volume} is already being copied`);
  }
}
