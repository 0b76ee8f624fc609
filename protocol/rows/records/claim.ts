/**
 * A claim: one host bids for a slot in one generation, runs it or has released it. Only that
 * host writes it (rules C1, C2).
 */

import type { PortPlan } from '../../base/engine.ts';
import { frontPageProbesShape } from '../../base/formats/probed.ts';
import { failureRecordShape, portListShape, taskReasonShape } from '../../base/reasons/reason.ts';
import { slotService } from '../../base/slot.ts';
import { MAX_DATE_MS } from '../../base/time.ts';
import {
  dictionary,
  flag,
  integer,
  list,
  nullable,
  object,
  oneOf,
  optional,
  pair,
  text,
  type Validator,
  withDefault,
} from '../../base/wire/shape.ts';
import { type LegacyClaimTexts, readClaimReasons, type TaskReasons } from '../../base/words/older.ts';
import { currentGeneration } from './generation.ts';
import type { RecordKind, RowEntry } from './kind.ts';
import { generationFloor } from './rollout.ts';
import { rowKey } from './row.ts';
import { isRemovedService } from './service.ts';
import { entriesOf, type Table } from './table.ts';

export const CLAIM_PHASE = { released: -1, bidding: 0, started: 1, healthy: 2 } as const;
type Run = (typeof CLAIM_PHASE)[keyof typeof CLAIM_PHASE];

const inPhase =
  <Phase extends Run>(...phases: Phase[]) =>
  <Body extends { run: Run }>(body: Body | undefined): body is Body & { run: Phase } =>
    phases.includes(body?.run as Phase);

/** The phases of a claim, in their order. A task that has finished still counts as won, but not as active. */
export const isBidding = inPhase(CLAIM_PHASE.bidding);
export const isClaimStarting = inPhase(CLAIM_PHASE.started);
export const isHealthy = inPhase(CLAIM_PHASE.healthy);
export const isReleased = inPhase(CLAIM_PHASE.released);
/** The host has won the slot, and has not released it. */
export const hasWon = inPhase(CLAIM_PHASE.started, CLAIM_PHASE.healthy);
export const isClaimActive = (body: ClaimBody): boolean => hasWon(body) && !body.finished;

export interface ClaimPort extends PortPlan {
  /** the host address and port that the port is bound to, such as 127.0.0.1:5432; `published` is 0 then */
  bound?: string | undefined;
  /** the port that is published on every host; `published` is 0 then */
  entry?: number | undefined;
}

const port: Validator<ClaimPort> = object({
  protocol: oneOf('tcp', 'udp'),
  target: integer(1, 65535),
  published: integer(0, 65535),
  bound: optional(text(80)),
  entry: optional(integer(1, 65535)),
});

/** Returns the host port that this port occupies; 0: none. */
export const occupiedHostPort = ({ published, bound }: ClaimPort): number =>
  published || Number(bound?.slice(bound.lastIndexOf(':') + 1) ?? 0);

export interface Bid {
  host: string;
  score: number;
  term: number;
  /** the terms of the score by name, in thousandths, before the factors that lower it */
  parts?: Record<string, number> | undefined;
  /** the host's memory in use at the auction, and the age of its load then; absent: its load was unknown */
  memory?: [mille: number, ageMs: number] | undefined;
  diskMille?: number | undefined;
  strain?: string[] | undefined;
}

const bid: Validator<Bid> = object({
  host: text(40),
  score: integer(),
  term: integer(),
  parts: optional(dictionary(integer(0, 1000), 20)),
  memory: optional(pair(integer(), integer())),
  diskMille: optional(integer()),
  strain: optional(list(text(40), 20)),
});

const why = object({
  bids: list(bid, 200),
  refused: list(object({ host: text(40), filter: text(40), reason: text(300) }), 200),
  loads: dictionary(pair(integer(0, 1000), integer(0, 1000)), 200),
  /** the entry of the order of hosts that separated the first two bids (rule C64) */
  decidedBy: optional(text(40)),
  /** the host that gave the task to this one, without an auction (rule C41) */
  movedFrom: optional(text(40)),
});

/**
 * Limit of terms, far above any real count of takeovers: one above the highest term of any member must still
 * be valid.
 */
export const MAX_CLAIM_TERM = 2 ** 40;
/** Limit of the restart count, which carries over when the task moves to another host. */
export const MAX_COUNTED_RESTARTS = 2 ** 40;
/** Longest line of text in a claim. */
export const MAX_CLAIM_TEXT = 500;
/** Limit of digests: an image may have a different digest in each registry. */
export const MAX_CLAIM_DIGESTS = 20;
/** Longest slot and generation together, since probe rows are named by both. */
const MAX_NAME = 200;

export const MAX_RECORDED_CRASHES = 20;
export const MAX_LATE_CRASHES = 3;
/** A crash after this time is reported as `slow-crashes`. */
export const LATE_CRASH_MS = 30_000;
export const MAX_SET_ASIDE_CONTAINERS = 5;
/** A program that has shown no sign of being ready counts as starting for this long (rule C70). */
export const MAX_UNPROVEN_START_MS = 60_000;

const time = integer(0, MAX_DATE_MS);

const shape = object({
  run: oneOf<Run>(CLAIM_PHASE.released, CLAIM_PHASE.bidding, CLAIM_PHASE.started, CLAIM_PHASE.healthy),
  /**
   * true if the task was started at least once; the release of such a claim is kept, or an
   * old running row could come back
   */
  ran: flag,
  /** true if the task ended as its restart policy allows: it holds the slot and serves nothing */
  finished: flag,
  /** the claim is released, but its container with volumes still runs (rule F5) */
  isEnding: optional(flag),
  /** the exit code of a finished or stopped task */
  exitCode: optional(integer(-1, 0x7fffffff)),
  /** when a finished task ended; `since` also changes with each boot */
  endedAt: optional(time),
  /** the stamp of the failover for which this run repeats its job (rule J10) */
  repeats: optional(integer()),
  /** name of the host that ran a finished task, if another host has taken over its record (rule D11) */
  ranOn: optional(text(253)),
  /** rises by one each time a claim replaces a lost holder; the lower term is the original */
  term: integer(0, MAX_CLAIM_TERM),
  /** 0..10^6, larger is better */
  score: integer(0, 1_000_000),
  /** if set, the score begins with the host's rank, and the service may be evened out (rules C64, C65) */
  keepsSpread: optional(flag),
  /** absent if 0.6 or earlier has placed the task, so that an upgrade does not move it (rule C40) */
  movesWithGroup: optional(flag),
  boot: text(200),
  engineStart: text(200),
  /** reserved resources, so that all hosts compute the same free capacity */
  memoryBytes: integer(),
  nanoCpus: integer(),
  /**
   * the most memory that a container was measured to use, rounded up, and the hash of that container's id
   * (rule C66)
   */
  usedBytes: optional(integer()),
  usedBy: optional(integer()),
  /** absent if 0.6 has measured `usedBytes`, which then includes the active page cache */
  excludesCache: optional(flag),
  image: text(),
  /** the image's id on this host, and its digests in registries if the name has none */
  imageId: optional(text(100)),
  digests: optional(list(text(150), MAX_CLAIM_DIGESTS)),
  /** true if the task is the run of a job, which later versions wait for (rule C58) */
  isJob: optional(flag),
  /** true if the container has a health check */
  isChecked: optional(flag),
  /**
   * true while a container without a health check refuses connections at the ports of its service (rule C32)
   */
  isNotListening: optional(flag),
  /** the TCP ports that the container listens on, except on loopback; absent: none are known */
  listening: optional(portListShape),
  /** true if the container is known to listen on no such port (rule C58) */
  hasNoPorts: optional(flag),
  /** the container's answers at the front pages of its service (rule E24) */
  probed: optional(frontPageProbesShape),
  /** the ports of the task that this one replaces, until this one is healthy (rule C57) */
  listenedBefore: optional(portListShape),
  /**
   * the generation of a task that takes no requests and has stopped for this one; it starts again if this one
   * fails early (rule D8)
   */
  returnsTo: optional(text(80)),
  /** while the container starts: how long its host lets it take */
  startLimitMs: optional(integer()),
  /**
   * `fits`: the host has met the constraints under this claim; `leaves`: it no longer does, and others may
   * bid (rule C47)
   */
  placed: optional(oneOf('fits', 'leaves')),
  /** the end of the last container that was started again */
  lastExit: optional(
    object({
      at: time,
      text: text(MAX_CLAIM_TEXT),
      /** how many containers in a row have exited with 0 */
      cleanEnds: optional(integer()),
      /** the pause before the next start */
      pauseMs: optional(integer()),
      /** the last crashes that nothing outside the service explains (rule C60) */
      crashes: optional(list(time, MAX_RECORDED_CRASHES)),
      /** the `crashes` whose container had run for a while */
      lateCrashes: withDefault(list(time, MAX_LATE_CRASHES), []),
    }),
  ),
  /** the crash of the first container on a new volume (rule C59) */
  fillCrash: optional(object({ at: time, volume: text(MAX_CLAIM_TEXT), text: text(MAX_CLAIM_TEXT) })),
  /** when the kernel last killed a process for memory while its container ran on */
  oomAt: optional(time),
  /**
   * the stopped container that the next start uses again; `turn` rises with each stop of the slot (rule C70)
   */
  kept: optional(
    object({ container: text(300), address: nullable(text(60)), turn: integer(0, MAX_CLAIM_TERM) }),
  ),
  /** the last stop after which the task has started here, and whether it got the same container */
  resumed: optional(object({ turn: integer(0, MAX_CLAIM_TERM), isKept: flag })),
  /** when this container was last started again, and the start before that; 0: that was its first */
  restarted: optional(object({ container: text(300), at: time, before: time })),
  /** former containers that stay for their files, since only a new one would start */
  setAside: optional(list(text(300), MAX_SET_ASIDE_CONTAINERS)),
  container: nullable(text(300)),
  containerId: nullable(text(100)),
  /** the container's hostname, if that is a further name for it in DNS (rule N28) */
  hostname: optional(text(63)),
  address: nullable(text(60)),
  ports: list(port, 200),
  /** Unix ms of the last change by the host's clock: shown to people, never compared */
  since: time,
  /** restarts of this slot and generation that count against the restart policy */
  attempts: optional(integer(0, MAX_COUNTED_RESTARTS)),
  /** why the task waits, failed or was released */
  reason: optional(taskReasonShape),
  /** failure of the attempt before this one, on whatever host: shown while the next one is made */
  lastFailure: optional(failureRecordShape),
  /** set if the service is in a crash loop on this host (see candidates/quarantine.ts) */
  crashLoop: optional(failureRecordShape),
  /** Stored claims may have `reason`, `lastFailure` and `crashLoop` as text. Only words/older.ts reads it. */
  note: withDefault(text(MAX_CLAIM_TEXT), ''),
  failure: optional(text(MAX_CLAIM_TEXT)),
  quarantine: optional(text(MAX_CLAIM_TEXT)),
  why: optional(why),
});
type Shape = ReturnType<typeof shape>;
type Facts =
  | 'endedAt'
  | 'isEnding'
  | 'hostname'
  | 'keepsSpread'
  | 'movesWithGroup'
  | 'kept'
  | 'resumed'
  | 'restarted'
  | 'setAside'
  | 'repeats'
  | 'isJob'
  | 'isChecked'
  | 'isNotListening'
  | 'listening'
  | 'hasNoPorts'
  | 'probed'
  | 'listenedBefore'
  | 'returnsTo'
  | 'fillCrash'
  | 'startLimitMs'
  | 'placed'
  | 'lastExit'
  | 'usedBytes'
  | 'usedBy'
  | 'excludesCache'
  | 'oomAt';
export type ClaimBody = Omit<Shape, keyof TaskReasons | keyof LegacyClaimTexts | Facts> &
  Partial<TaskReasons & Pick<Shape, Facts>> &
  LegacyClaimTexts;

const parse = (value: unknown, path: string): ClaimBody => {
  const body = shape(value, path);
  return { ...body, ...readClaimReasons(body, body) };
};

export type AuctionRecord = NonNullable<ClaimBody['why']>;

/** Fields of a claim without a container. */
export const CLAIM_WITHOUT_CONTAINER = {
  container: null,
  containerId: null,
  hostname: undefined,
  imageId: undefined,
  digests: undefined,
  address: null,
  ports: [],
};

export const claimKind: RecordKind<ClaimBody> = {
  writer: 'owner',
  retention: 'disk',
  parse,
  /** id = slot, group = generation */
  mayWrite: (id, group) => id.length + group.length <= MAX_NAME,
  isVoid: (entry, table) =>
    isRemovedService(table, slotService(entry.row.id)) ||
    entry.row.group < generationFloor(table, slotService(entry.row.id)) ||
    (hasNeverRun(entry.body) &&
      entriesOf(table, 'claim', entry.row.id).some((other) => voids(table, other, entry))),
  affects: (entry, table) =>
    highestStartedTerm(entry.body) >= 0 ? entriesOf(table, 'claim', entry.row.id) : [],
};

const hasNeverRun = (body: ClaimBody): boolean => !hasWon(body) && !body.ran;

/**
 * Returns the highest term in which the claim is known to have run; -1: never. The value never falls,
 * whatever its host writes next.
 */
export function highestStartedTerm(body: ClaimBody): number {
  if (!body.ran && !hasWon(body)) return -1;
  return isBidding(body) ? body.term - 1 : body.term;
}

/**
 * True if the row `ran`, which runs or once ran, voids the bid `row` of its own or an older generation
 * (rule C5). A later release of `ran` changes nothing, or hosts would differ by which row they saw first.
 * Bids with a higher term stay: they replace a host that was lost or drained. If the specification of its
 * generation is lost, `ran` voids no older bids, since nobody could fill the slot any more (rule C21).
 */
const voids = (table: Table, ran: RowEntry<ClaimBody>, row: RowEntry<ClaimBody>): boolean =>
  highestStartedTerm(ran.body) >= 0 &&
  rowKey(ran.row) !== rowKey(row.row) &&
  ((ran.row.group > row.row.group && ran.row.group <= currentGeneration(table, slotService(row.row.id))) ||
    (ran.row.group === row.row.group && highestStartedTerm(ran.body) >= row.body.term));

/**
 * True if the task's image is known to come from a registry. The containerd image store gives every image its
 * id as a digest.
 */
export const hasRegistryDigest = ({ digests = [], imageId }: ClaimBody): boolean =>
  digests.some((digest) => digest !== imageId);
