/**
 * This host's knowledge of its own engine, and of the claims that it works on. None of it is sent to other
 * hosts.
 */

import type { ClaimWork } from '../../auction/claims/work.ts';
import { createNewcomers, type NewcomerState } from '../../auction/placement/newcomers.ts';
import type {
  ClaimId,
  EngineInfo,
  EngineOp,
  HostRequirement,
  ObservedContainer,
  ProjectPathStatus,
} from '../../base/engine.ts';
import type { HostId } from '../../base/identity.ts';
import type { DataDisk, DiskSpace } from '../../base/load.ts';
import type { FailureReason } from '../../base/reasons/reason.ts';
import type { Slot } from '../../base/slot.ts';
import type { Millis } from '../../base/time.ts';
import { createStrainWatch, type StrainWatch } from '../../membership/verdict/condition.ts';
import type { ObservedShutdown } from '../../membership/verdict/shutdown.ts';
import type { SteadyLoadWatch } from '../../membership/verdict/steady-load.ts';
import type { StatusCounts } from '../../network/domains/answers.ts';
import type { DomainTrial } from '../../network/domains/blame.ts';
import type { UrlPathCount } from '../../network/domains/paths.ts';
import type {
  FailingDomainAlarm,
  HostBody,
  ImageStatusReport,
  UrlPathDifference,
  UrlPathReport,
} from '../../rows/records/host.ts';
import type { CpuRates } from './used-cpu.ts';

export interface ClaimFailures {
  slot: Slot;
  at: Millis[];
  /** failures in a row, for the pause; a container that stays up sets this to 0 */
  inRow: number;
  lastReason: FailureReason;
  /** this host does not bid for the slot before this time */
  retryAt: Millis;
}

/** A container that has lost its claim: DNS leaves it out first, then it is stopped (rule C13). */
interface Ending {
  claim: ClaimId;
  stopAt: Millis;
  graceMs: Millis;
  /** the engine was asked to stop it */
  asked: boolean;
  /** the engine is to keep the ended container */
  keep?: boolean;
}

/** A task that this host has offered to another one (rule C41). */
export interface MoveOffer {
  to: HostId;
  at: Millis;
  /** when the other host's container was first seen healthy, and its name */
  healthy?: { at: Millis; container: string | null };
}

interface Rebalancing {
  arrivals: NewcomerState;
  offers: Map<ClaimId, MoveOffer>;
  /** this host offers nothing before this time */
  offerAt: Millis;
  /** the last search for moves, with the count of changes to the table; null: search again */
  searched: { at: Millis; changes: number } | null;
  /** count of changes to the table at which no host had an offer; null: check again */
  lookedAt: number | null;
}

/** The requests at this host's proxy during one update (rule C29). */
export interface UpdateTrafficWatch {
  countsFrom: Millis;
  /** the counts of each domain when the first new task began to serve */
  before: Map<string, StatusCounts[]>;
  trials: Map<string, DomainTrial>;
}

/** The latest seconds with requests for a domain at this host's proxy (rule E11). */
export interface DomainWatch {
  at: Millis;
  failedAt: Millis;
  counts: StatusCounts[];
  /** how many of the last counts are those of `release`, and how many have come since the last review */
  own: number;
  fresh: number;
  release?: string;
  /** the counts since its stack has begun to change or to lack a task, which raise no alarm (rule E29) */
  excused?: StatusCounts[];
}

/** The requests for the start of a path at this host's proxy (rule C59). */
export interface UrlPathWatch {
  domain: string;
  path: string;
  /** the release of the stack that `recent` and `before` are about */
  release: string;
  /** the requests since the last review */
  fresh?: StatusCounts | undefined;
  /** the answers of the last release that worked, of old and new tasks together, and of `release` alone */
  usual: StatusCounts;
  mixed: StatusCounts;
  own: StatusCounts;
  /** the answers of the last release that worked, filled up with those of earlier ones if they are few */
  earlier: StatusCounts;
  recent: (UrlPathCount & { at: Millis })[];
  /** the counts that the next release will be compared with */
  baseline?: UrlPathCount | undefined;
  before: UrlPathCount;
  /** true once its failures were attributed to `release` */
  isBlamed?: boolean;
  failingSince?: Millis | undefined;
}

export interface LocalState {
  engine: EngineInfo | null;
  engineDown: string;
  /** how this host has booted, if that is why its tasks start again */
  bootCause?: string | undefined;
  /** why the proxy of this host does not run as planned */
  proxyFault: string | null;
  /** the image of the last proxy that has served; null: this host needs none; absent: not known yet */
  proxyImage?: string | null;
  readyProxyImage?: string | undefined;
  refusedRequest?: HostBody['refusedRequest'];
  /** the marks of the access rules that the proxy obeys; absent: not known yet */
  locks?: number[];
  /** the volumes that this host lacks, of stopped services or from before it joined again */
  missingVolumes: string[];
  /** the watched project paths, each with the time since which it has had its inode */
  paths: Map<string, ProjectPathStatus & { since: Millis }>;
  /** the hosts whose records show a shutdown */
  shutdowns: Map<HostId, ObservedShutdown>;
  /**
   * the latest requests of each domain at this host's proxy, the domains that mostly fail, and the watched
   * updates
   */
  requests: {
    domains: Map<string, DomainWatch>;
    failing: FailingDomainAlarm[];
    /** the domains whose excused requests mostly fail */
    excused: string[];
    differences: UrlPathDifference[];
    /** the latest release in the mesh at the last review */
    release?: string;
    /**
     * by the id of a service with a domain: the last time at which its wanted version was not the serving one
     */
    changedAt: Map<string, Millis>;
    watches: Map<string, UpdateTrafficWatch>;
    paths: Map<string, UrlPathWatch>;
    pathReports: UrlPathReport[];
    /**
     * by the id of a service with a domain: when its requests last had another reason to fail than a release
     */
    disturbedAt: Map<string, Millis>;
    reviewAt: Millis;
    reportedAt: Millis;
  };
  /** an inventory has arrived since the engine came up: no other containers run */
  hasInventory: boolean;
  containers: Map<string, ObservedContainer>;
  /** operations that the engine may not have answered yet */
  questions: Map<string, { op: EngineOp; askedAt: Millis }>;
  /** images that the engine is pulling */
  fetching: Set<string>;
  /** images that were present, with the time when that was seen */
  images: Map<string, Millis>;
  /** images that this host keeps a copy of, with the time of the last check */
  keptImages: Map<string, Millis>;
  /** absent: as in the host record of the last start (rule N30) */
  imageReports?: ImageStatusReport[];
  /** the next look or pull for each image that is in doubt */
  imageChecks: Map<string, { dueAt: Millis; failingSince?: Millis }>;
  nextImageReviewAt: Millis;
  work: Map<ClaimId, ClaimWork>;
  ending: Map<string, Ending>;
  /** names of the containers that were killed at the end of their grace period */
  killed: Set<string>;
  /** the versions that an early check has harmed on this host, by service id and generation (rule C89) */
  harmedByCheck: Set<string>;
  /** failures by claim, for pauses and crash loops; a new version of a service begins without any */
  failures: Map<ClaimId, ClaimFailures>;
  /**
   * host requirements of services: which are met here, which are empty folders, which checks are pending, and
   * when to check again
   */
  requirements: {
    known: Map<HostRequirement, boolean>;
    empty: Set<HostRequirement>;
    asked: Set<HostRequirement>;
    lookAt: Millis;
  };
  usage: { cpuMille: number; memoryMille: number; disks: DiskSpace[]; dataDisks?: DataDisk[] | undefined };
  strain: StrainWatch;
  steadyLoad: SteadyLoadWatch;
  /** when the memory of each running container was first measured, by its id */
  measuredSince: Map<string, Millis>;
  /** the last CPU rates of the containers of autoscaled services, by their ids */
  cpuRates: Map<string, CpuRates>;
  /**
   * epoch to begin once the inventory is known, because other hosts have rows of this host that its store has
   * lost (rule R5)
   */
  nextEpoch: number | null;
  /** this host may act on its rows: other hosts were heard, or nobody answered for a while (rule C3) */
  isReady: boolean;
  /** count of changes to the table at which no claim was left to resume; null: check again */
  resumedAt: number | null;
  /** whether this host has reached a rival, which it must before it gives way (rule C10) */
  reached: Map<string, boolean>;
  rebalancing: Rebalancing;
  /** when each host was last failed or out of reach, in a mesh with sites (rule C63) */
  downAt: Map<HostId, Millis>;
  /** by scheduled job: its latest tick and its wanted tasks at the last look */
  schedules: Map<string, { tick: Millis; wanted: string }>;
}

export const createLocalState = (): LocalState => ({
  engine: null,
  engineDown: '',
  proxyFault: null,
  missingVolumes: [],
  paths: new Map(),
  shutdowns: new Map(),
  requests: {
    domains: new Map(),
    failing: [],
    excused: [],
    differences: [],
    changedAt: new Map(),
    watches: new Map(),
    paths: new Map(),
    pathReports: [],
    disturbedAt: new Map(),
    reviewAt: 0,
    reportedAt: 0,
  },
  hasInventory: false,
  containers: new Map(),
  questions: new Map(),
  fetching: new Set(),
  images: new Map(),
  keptImages: new Map(),
  imageChecks: new Map(),
  nextImageReviewAt: 0,
  work: new Map(),
  ending: new Map(),
  killed: new Set(),
  harmedByCheck: new Set(),
  failures: new Map(),
  requirements: { known: new Map(), empty: new Set(), asked: new Set(), lookAt: 0 },
  usage: { cpuMille: 0, memoryMille: 0, disks: [] },
  strain: createStrainWatch(),
  steadyLoad: { trends: new Map() },
  measuredSince: new Map(),
  cpuRates: new Map(),
  nextEpoch: null,
  isReady: false,
  resumedAt: null,
  reached: new Map(),
  schedules: new Map(),
  downAt: new Map(),
  rebalancing: { arrivals: createNewcomers(), offers: new Map(), offerAt: 0, searched: null, lookedAt: null },
});
