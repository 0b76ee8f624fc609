/**
 * Decides whether a service keeps crashing, from the crashes of its present version on all hosts (rules C59,
 * C60).
 */

import { wantedVersionClaims } from '../../auction/slots/rollout-rows.ts';
import { desiredSlots } from '../../auction/slots/slots.ts';
import type { Finding } from '../../base/contract/findings.ts';
import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { hlcOfStamp, type Millis } from '../../base/time.ts';
import { clampToPast } from '../../membership/verdict/past.ts';
import type { Service } from '../../model/services/read.ts';
import type { ClaimBody } from '../../rows/records/claim.ts';
import { entriesOf } from '../../rows/records/table.ts';
import { trialEndOf, trialPeriodOf } from './period.ts';

type Exit = NonNullable<ClaimBody['lastExit']>;

export interface RepeatedCrashes {
  last: Exit;
  /** true if the last container that crashed had run for a while */
  isSlow: boolean;
  /** when the problem ends, unless there is another crash */
  until: Millis;
  /** true if the crashes began during the trial, so that the release is to blame */
  isOfRelease: boolean;
}

/** Long enough for a service that crashes each night. */
const MAX_CALM_MS = 25 * 3_600_000;
/** A service has recovered once it has run for this many of the intervals between its crashes. */
const CALM_INTERVALS = 3;

/** Claims that 0.4 has stored list only the crashes of containers that had run for a while. */
const timesOf = (exit: Exit): Millis[] => exit.crashes ?? exit.lateCrashes;

const lastExits = (state: State, service: Service): Exit[] =>
  desiredSlots(state, service)
    .map((slot) => wantedVersionClaims(state, service, slot))
    .filter((claims) => !claims.some(({ body }) => body.finished))
    .flatMap((claims) => claims.flatMap(({ body }) => body.lastExit ?? []));

/** True if the version is still on trial and has crashed. Early crashes during its deploy do not count. */
export function hasCrashedOnTrial(state: State, service: Service): boolean {
  const period = trialPeriodOf(state, service);
  if (!period || state.wall >= period.until) return false;
  const isAfterDeploy = (at: Millis): boolean => !period.isEstimated && at >= period.from;
  return lastExits(state, service).some(
    (exit) =>
      exit.lateCrashes.some((at) => at >= hlcOfStamp(service.generation)) ||
      timesOf(exit).some(isAfterDeploy),
  );
}

/** Returns undefined if the service does not keep crashing, or has recovered. */
export function repeatedCrashes(state: State, service: Service): RepeatedCrashes | undefined {
  if (service.schedule) return undefined;
  const exits = lastExits(state, service);
  const times = exits.flatMap(timesOf).sort((a, b) => a - b);
  // A crash from before the clocks were set back must not hide those since (rule R19).
  const latest = times.toSorted((a, b) => clampToPast(state, a) - clampToPast(state, b)).at(-1) ?? 0;
  const last = exits.find((exit) => timesOf(exit).includes(latest));
  if (!last) return undefined;
  const calmMs = calmNeeded(times);
  const recoversAt = calmMs === undefined ? 0 : clampToPast(state, latest) + (last.pauseMs ?? 0) + calmMs;
  const blamedUntil = endOfBlame(
    state,
    service,
    times,
    exits.flatMap(({ lateCrashes }) => lateCrashes),
  );
  const until = Math.max(recoversAt, blamedUntil);
  if (state.wall >= until) return undefined;
  return { last, isSlow: last.lateCrashes.includes(latest), until, isOfRelease: state.wall < blamedUntil };
}

/**
 * Returns how long the service must run to count as recovered, or undefined before its third crash. The
 * second longest interval counts, because a single long one only separates two unrelated events.
 */
function calmNeeded(times: readonly Millis[]): Millis | undefined {
  const latest = times.at(-1) ?? 0;
  const recent = times.filter((at) => latest - at <= 2 * MAX_CALM_MS);
  const intervals = recent.slice(1).map((at, index) => at - recent[index]!);
  const [, interval] = intervals.sort((a, b) => b - a);
  return interval === undefined ? undefined : Math.min(MAX_CALM_MS, CALM_INTERVALS * interval);
}

/**
 * A second crash during the trial is held against the release until a whole trial's time has passed without
 * another.
 */
function endOfBlame(
  state: State,
  service: Service,
  times: readonly Millis[],
  late: readonly Millis[],
): Millis {
  const period = trialPeriodOf(state, service);
  if (!period) return 0;
  let until = 0;
  for (const at of times.slice(1)) {
    // After a long pull, a first deploy may still be under way, and its programs crash until the others are
    // ready.
    const isAfterDeploy = at >= period.from && (!period.isEstimated || late.length > 0);
    const isInTrial = isAfterDeploy && at < period.until;
    if (isInTrial || at < until) until = at + state.config.tunables.trialMs;
  }
  return until;
}

/**
 * Exit code 0 is no crash, since many workers end on purpose. A version on trial gets a warning, unless it
 * sets a pause between its runs.
 */
export function cleanExitWarnings(state: State, service: Service): Pick<Finding, 'kind' | 'text'>[] {
  const { name, spec } = service;
  if (spec.TaskTemplate.RestartPolicy?.Delay || trialEndOf(state, service) === undefined) return [];
  const counts = desiredSlots(state, service)
    .flatMap((slot) => wantedVersionClaims(state, service, slot))
    .map(({ body }) => (body.finished ? 0 : (body.lastExit?.cleanEnds ?? 0)));
  if (counts.every((count) => count < 2)) return [];
  const text = `${name} keeps exiting with code 0, and is restarted each time: if that is not intended, see \`${shoalCommand('logs', '--previous', name)}\``;
  return [{ kind: 'clean-exits', text }];
}

/**
 * Warns if a task crashed during its first start on a new volume. The warning lasts as long as a trial, since
 * the next container may look healthy on half-initialized data.
 */
export function firstStartCrashWarnings(state: State, service: Service): Finding[] {
  const { name } = service;
  const crash = desiredSlots(state, service)
    .flatMap((slot) => entriesOf(state.table, 'claim', slot))
    .flatMap(({ body }) => body.fillCrash ?? [])
    .find(({ at }) => state.wall - clampToPast(state, at) < state.config.tunables.trialMs);
  if (!crash) return [];
  const text = `${name} crashed during its first start on the new volume ${crash.volume} (${crash.text}), so that may be only partly filled: check its data and \`${shoalCommand('logs', '--previous', name)}\`, because databases do not run their init scripts again`;
  return [{ kind: 'partly-filled', subject: { type: 'service', name }, level: 'warning', text }];
}
