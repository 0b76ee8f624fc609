/** The state of a simulated container engine, and of the agent's driver for it. */
import type { LocalStandby } from '../../protocol/base/contract/standby.ts';
import type {
  ClaimId,
  ContainerPlan,
  EngineEvent,
  EngineInfo,
  HostRequirement,
  ObservedContainer,
} from '../../protocol/base/engine.ts';
import { type Random, randomFraction } from '../../protocol/base/random.ts';
import type { Millis } from '../../protocol/base/time.ts';
import { noTrouble, type Trouble } from './trouble.ts';
import type { Writes } from './writes.ts';

/** How containers of an image behave. */
export interface ImageModel {
  pullMs: Millis;
  /** time from the start operation until the process runs */
  startMs: Millis;
  /** time until the health check succeeds; null: never */
  healthyMs: Millis | null;
  /** the TCP ports that it opens, and how long after its start; null: the agent cannot tell */
  listens: { ports: number[]; afterMs: Millis } | null;
  /** output of the failing health check */
  probe: string;
  /** time until the container ends by itself with `exitCode`; null: it runs for ever */
  exitMs: Millis | null;
  exitCode: number;
  /** what a container does when it is started again, as beside a stale pid file: an exit code, or `hangs` */
  whenReused: number | 'hangs' | null;
  /** whether it ends because it runs out of memory */
  isOutOfMemory: boolean;
  /** the container's last line of output; null: it writes nothing */
  lastLine: string | null;
  /** time from the stop signal until it ends with `stopCode`; a shorter grace kills it with code 137 */
  stopMs: Millis;
  stopCode: number;
  /** why the container can be created but not started */
  refusal: string | null;
  /** whether no registry has the image */
  missing: boolean;
  /** id and digests of the image on this host; null: the engine does not report them */
  means: ObservedContainer['image'] | null;
  /** the paths that it declares with `VOLUME` */
  volumes: string[];
}

interface EngineWorld {
  now(): Millis;
  after(ms: Millis, run: () => void): void;
  random: Random;
  image(name: string): Partial<ImageModel>;
}

export interface Container {
  plan: ContainerPlan;
  seen: ObservedContainer;
  /** the overlay address of the container whose network it uses; Docker then reports no address for it */
  sharedAddress?: string | undefined;
  /** changes with every start and end, so that timers of an earlier run do nothing */
  run: number;
  /** the container's health check fails, whatever the image says */
  isSick: boolean;
  isPaused: boolean;
  /** it is paused for want of a lease, and writes nothing */
  isFenced?: boolean;
  /** for checks: it ended or became unhealthy by itself, not because the engine ended */
  failedFirst: boolean;
  /** for checks: a person has begun its present run */
  isStartedByHand?: boolean;
}

/** The agent's side of the connection to the engine. It ends with the agent. */
export interface Driver {
  report: (event: EngineEvent) => void;
  /** why the engine cannot be used now, or null */
  outage: string | null;
  isConnecting: boolean;
  /** the last report about each container, so that nothing is reported twice */
  reported: Map<string, { claim: ClaimId; text: string }>;
  /** operations by container name; the first one of each is under way */
  lanes: Map<string, (() => void)[]>;
  /**
   * by name, the last stop that was asked for; earlier starts are given up, and the same stop is not done
   * twice
   */
  stopping: Map<string, { claim: ClaimId; keep: boolean }>;
  /** starts that have passed the look for other writers, and that the engine may not list yet */
  underWay: Set<ContainerPlan>;
  /** names of containers to inspect when their turn comes */
  observing: Set<string>;
}

/** A call of the driver that the engine has not answered yet. */
export interface Request {
  /** the connection breaks: the engine does not do the call, and the driver hears that it failed */
  breakOff(reason: string): void;
}

/**
 * Timeouts and intervals of the driver, as in `agent/drivers/engine/timing.ts`, but the long timeouts are cut
 * to a quarter.
 */
interface DriverTiming {
  /** for reads, and for each ping */
  callMs: Millis;
  /** for creating, starting and removing */
  slowCallMs: Millis;
  pullIdleMs: Millis;
  pingEveryMs: Millis;
  auditMs: Millis;
  reconnectMs: Millis;
  stopRetryMs: Millis;
}

export interface EngineModel {
  world: EngineWorld;
  timing: DriverTiming;
  info: EngineInfo;
  isUp: boolean;
  /** how often the engine was started */
  starts: number;
  images: Set<string>;
  /** for checks: the images whose last pull has failed */
  failedPulls: Set<string>;
  containers: Map<string, Container>;
  /** names of the volumes that exist, with the time at which each was created */
  volumes: Map<string, Millis>;
  /** the content of the volumes */
  writes: Map<string, Writes>;
  /** whole standby copies by their volume, and the ids of the actions that have installed one */
  standbys: Map<string, { copy: LocalStandby; writes: Writes }>;
  installs: Set<number>;
  /** for checks: each copy that was replaced by data without its writes */
  losses: string[];
  /** volumes that are being copied: no container starts on them */
  frozen: Set<string>;
  /** for checks: volumes whose data has moved to another host */
  spare: Set<string>;
  /** for checks: each container that was started while another one wrote one of its volumes */
  overlaps: { volume: string; started: ContainerPlan; other: ContainerPlan }[];
  /** host requirements that this host does not meet */
  lacks: Set<HostRequirement>;
  /** required paths that are empty folders on this host */
  emptyFolders: Set<HostRequirement>;
  /** the inodes of project paths; null: the path is deleted */
  inodes: Map<string, string | null>;
  /** names of containers that are being started or stopped */
  busy: Map<string, 'starting' | 'stopping'>;
  /** containers that are not ours, with the host's TCP ports that they use; shoal must never touch them */
  foreign: Map<string, number[]>;
  /** for checks: operations that named a container which is not ours */
  touched: string[];
  driver: Driver | null;
  requests: Set<Request>;
  created: number;
  /** for checks: names of running containers that the agent wanted to stop */
  stopped: Set<string>;
  /** for checks: how many containers ended by themselves */
  died: number;
  /** for checks: every container that was started */
  started: { claim: string; name: string; env: string[] }[];
  trouble: Trouble;
}

const IMAGE: ImageModel = {
  pullMs: 400,
  startMs: 150,
  healthyMs: 500,
  listens: null,
  probe: 'exit code 1',
  exitMs: null,
  exitCode: 0,
  whenReused: null,
  isOutOfMemory: false,
  lastLine: null,
  stopMs: 100,
  stopCode: 143,
  refusal: null,
  missing: false,
  means: null,
  volumes: [],
};
const TIMING: DriverTiming = {
  callMs: 10_000,
  slowCallMs: 15_000,
  pullIdleMs: 120_000,
  pingEveryMs: 3_000,
  auditMs: 60_000,
  reconnectMs: 250,
  stopRetryMs: 500,
};
const INFO: Omit<EngineInfo, 'startId'> = {
  kind: 'docker',
  version: '28',
  os: 'linux',
  arch: 'x86_64',
  memoryBytes: 8 * 2 ** 30,
  nanoCpus: 4e9,
};

export const createEngine = (
  world: EngineWorld,
  info: Partial<EngineInfo> = {},
  timing: Partial<DriverTiming> = {},
): EngineModel => ({
  world,
  timing: { ...TIMING, ...timing },
  info: { ...INFO, startId: 'engine-1', ...info },
  isUp: true,
  starts: 0,
  images: new Set(),
  failedPulls: new Set(),
  containers: new Map(),
  volumes: new Map(),
  writes: new Map(),
  standbys: new Map(),
  installs: new Set(),
  losses: [],
  frozen: new Set(),
  spare: new Set(),
  overlaps: [],
  lacks: new Set(),
  emptyFolders: new Set(),
  inodes: new Map(),
  busy: new Map(),
  foreign: new Map(),
  touched: [],
  driver: null,
  requests: new Set(),
  created: 0,
  stopped: new Set(),
  died: 0,
  started: [],
  trouble: noTrouble(),
});

export const imageOf = (engine: EngineModel, name: string): ImageModel => ({
  ...IMAGE,
  ...engine.world.image(name),
});

/** Varies `ms` a little, so that hosts do not act in step. */
export const about = (engine: EngineModel, ms: Millis): Millis =>
  ms * (0.8 + 0.4 * randomFraction(engine.world.random));

/**
 * True for this share of calls. Without a share it draws no random number, so that other draws stay the same.
 */
export const isDrawn = (engine: EngineModel, share: number): boolean =>
  share > 0 && randomFraction(engine.world.random) < share;

export const isFailing = (engine: EngineModel): boolean => isDrawn(engine, engine.trouble.failing);
export const SERVER_ERROR = 'server error 500';
