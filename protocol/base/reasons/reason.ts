/**
 * Why a task waits, failed or was given up, as data in its claim. The code decides by `kind`; words.ts makes
 * sentences for people (rule C20).
 */
import { DEPENDS_ON_CONDITIONS } from '../contract/services.ts';
import type { HostId } from '../identity.ts';
import {
  flag,
  integer,
  list,
  object,
  oneOf,
  optional,
  type TaggedUnion,
  taggedUnion,
  text,
} from '../wire/shape.ts';

/** Longest text in a reason. Longer ones are cut in the middle, see claims/write.ts. */
export const MAX_REASON_LENGTH = 500;

const line = text(MAX_REASON_LENGTH);
const host = text(40);
/** The last line of output of the container or of its health check. */
const wrote = { output: optional(line) };

/** Limit of the listening ports that a claim names. */
export const MAX_LISTEN_PORTS = 64;
export const portListShape = list(integer(1, 65535), MAX_LISTEN_PORTS);
/** Set if a task without a health check has yet to listen on these ports; empty: on any port (rule C57). */
const unopened = { ports: optional(portListShape) };

const FAILURES = {
  /** `text`: the engine's own words, here and below */
  'image-failed': { image: line, text: line },
  'start-failed': { text: line },
  /** another task of this host has the fixed host port */
  'port-held': {},
  exited: { code: optional(integer(-1, 0x7fffffff)), ...wrote },
  /** without a limit the whole host was out of memory */
  'out-of-memory': { limitBytes: optional(integer()), ...wrote },
  unhealthy: wrote,
  /**
   * `afterMs`: how long the container had run. Rows of 0.4 have none. `isRefused`: the check got a status
   * such as 404. `failsRequests`: it failed its first visit.
   */
  'never-healthy': {
    afterMs: optional(integer()),
    isRefused: optional(flag),
    failsRequests: optional(flag),
    ...unopened,
    ...wrote,
  },
  'container-removed': {},
  /** the container was gone when the agent looked again */
  'container-lost': {},
  /** a line stored by release 0.1, which wrote no kinds */
  told: { text: line, isFailure: optional(flag) },
};

/** Why a host gives up a task. events/tasks.ts also reads from these kinds whether the task has moved. */
const RELEASES = {
  'scaled-down': {},
  stopped: { hasEnded: optional(flag) },
  /** the run of a scheduled job has ended, or is no longer due */
  'run-over': {},
  /**
   * the host no longer meets the service's constraints, or an operator has chosen another copy of its data
   */
  unsuitable: {},
  /** a newer version is wanted, and this one had not started */
  outdated: {},
  /** the newer version serves */
  replaced: { by: host },
  /** the newer version starts once this task has ended */
  'gives-way': { to: host, hasEnded: optional(flag) },
  /** the newer version needs the host port */
  'port-needed': {},
  /** the new version must not write the volumes while this task still does */
  'data-needed': {},
  /**
   * the new version did not get healthy, and the previous version has the volumes again; `to`: the previous
   * generation
   */
  'put-back': { to: text(80), hasEnded: optional(flag) },
  /** two hosts ran the task; the other one has the better claim and was reached */
  yielded: { to: host },
  /** two hosts took the task at the same moment */
  'too-late': { to: host },
  outbid: {},
  /** `to`: the host that serves the task now */
  drained: { to: optional(host), isShutdown: optional(flag) },
  /** the task serves on a host that had less than its share */
  moved: { to: host },
  'taken-over': {},
  'no-room': { text: line },
  /** the bid won, but a last check of the host refused the task */
  refused: { text: line },
  'bid-withdrawn': {},
  'bid-outlived': {},
  /** follows a failure, which the claim names in `lastFailure` */
  'left-to-others': {},
};

const WAITS = {
  /**
   * follows a failure, which the claim names in `lastFailure`; `isJob`: the container ended well, but the
   * service sets no restart policy
   */
  'starts-again': { pauseMs: integer(), isJob: optional(flag) },
  'given-up': { restarts: integer() },
  /** `service`: name of a dependency, which must first run, be healthy or have finished */
  'waits-for': { service: text(80), condition: oneOf(...DEPENDS_ON_CONDITIONS), isMissing: optional(flag) },
  /** this service's update waits for the update of a dependency */
  follows: { service: text(80) },
  resumed: {},
  /** `text` names the container that writes the task's volume, and what to do (rule D16) */
  'other-writer': { text: line },
  /** the container ended before its successor with a new address was ready */
  'address-lost': {},
  /** the container ended while the disk was full */
  'ended-unsaid': {},
  'not-healthy-yet': unopened,
  /** the old task has to stop first */
  'awaits-end': {},
  /** a former version of the job is running to its end (rule C58) */
  'awaits-run': {},
  adopted: {},
  /** the task serves, and host `to` may start it too, in this term (rule C41) */
  offered: { to: host, term: integer() },
};

const SHAPES = { ...FAILURES, ...RELEASES, ...WAITS };

export type FailureReason = TaggedUnion<typeof FAILURES>;
export type TaskReason = TaggedUnion<typeof SHAPES>;
export type ReasonOf<K extends TaskReason['kind']> = Extract<TaskReason, { kind: K }>;

export const taskReasonShape = taggedUnion(SHAPES);

/** A failure, and how often it has happened lately. */
export const failureRecordShape = object({
  /** the host of the failure; absent if the text names it */
  host: optional(host),
  /** failures of this task */
  times: integer(),
  /** failures of all tasks of the service; present only in a crash loop */
  loop: optional(integer()),
  /** a service that the task may need was down, so no update fails for this (rule C60) */
  isExcused: optional(flag),
  reason: taggedUnion(FAILURES),
});
export interface FailureRecord {
  host?: HostId | undefined;
  times: number;
  loop?: number | undefined;
  isExcused?: boolean | undefined;
  reason: FailureReason;
}

const AFTER_FAILURE = new Set<TaskReason['kind']>(['starts-again', 'given-up', 'left-to-others', 'put-back']);

/** True if the reason follows a failure that the claim names in `lastFailure`. */
export const followsFailure = ({ kind }: TaskReason): boolean => AFTER_FAILURE.has(kind);

/** True if the task is in its present state because it failed. */
export const isFailureReason = (reason: TaskReason | undefined): boolean =>
  reason?.kind === 'told' ? reason.isFailure === true : reason !== undefined && followsFailure(reason);
