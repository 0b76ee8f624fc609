/**
 * The tests that tell whether the requests for a domain fail at one proxy. Each count is of one second
 * (rules C29, E11).
 */

import {
  failedProportion,
  failedResponses,
  goodResponses,
  gTestOfRise,
  type Proportion,
  SIGNIFICANT_G_VALUE,
  type StatusCounts,
  sumStatusCounts,
  totalResponses,
} from './answers.ts';

/** Returns the fewest of the newest counts whose sizes add up to `enough`. */
export function newestCounts<T>(counts: readonly T[], sizeOf: (count: T) => number, enough: number): T[] {
  let first = counts.length;
  for (let size = 0; first > 0 && size < enough; first--) size += sizeOf(counts[first - 1]!);
  return counts.slice(first);
}

const errorsOfTasks = (count: StatusCounts): number => failedResponses(count) - count.none;
const answersOfTasks = (count: StatusCounts): number => goodResponses(count) + errorsOfTasks(count);

/** A domain is judged by about this many of its latest requests. */
const RECENT_REQUESTS = 20;
const MIN_REQUESTS = 10;
/** A domain counts as failing once more than this share of its requests fail. */
const FAILING_SHARE = 0.5;
/** It has recovered when the share is down to this. The gap keeps the verdict from flapping. */
const RECOVERED_SHARE = 0.25;
/** It has also recovered after this many good answers in a row, which a quiet domain reaches much sooner. */
const RECOVERED_RUN = 8;

/** A domain that has failed in most of so many seconds with requests needs no other proof. */
const LASTING_SECONDS = 120;

const areMostlyBad = (seconds: readonly StatusCounts[]): boolean =>
  seconds.filter((count) => failedResponses(count) > totalResponses(count) * FAILING_SHARE).length >
  seconds.length / 2;

/** Looks only at the latest requests, whatever is usual for the domain. */
export function areLatestFailing(counts: readonly StatusCounts[], wasFailing: boolean): boolean {
  const recent = sumStatusCounts(newestCounts(counts, totalResponses, RECENT_REQUESTS));
  const toleratedShare = wasFailing ? RECOVERED_SHARE : FAILING_SHARE;
  return (
    totalResponses(recent) >= MIN_REQUESTS &&
    failedResponses(recent) > totalResponses(recent) * toleratedShare
  );
}

/**
 * True if the domain's requests are failing. Only the last `own` counts are judged; the earlier ones show
 * what is usual for the domain.
 */
export function isDomainFailing(counts: readonly StatusCounts[], own: number, wasFailing: boolean): boolean {
  if (own === 0 || !areLatestFailing(counts.slice(-own), wasFailing)) return false;
  if (newestCounts(counts, answersOfTasks, RECOVERED_RUN).every((count) => failedResponses(count) === 0))
    return false;
  if (wasFailing) return true;
  const seconds = counts.slice(-LASTING_SECONDS);
  if (areMostlyBad(seconds) && areMostlyBad(seconds.slice(-own))) return true;
  const latest = newestCounts(counts.slice(-own), totalResponses, RECENT_REQUESTS);
  const recent = sumStatusCounts(latest);
  const usual = sumStatusCounts(counts.slice(0, -latest.length));
  return gTestOfRise(failedProportion(usual), failedProportion(recent)) >= SIGNIFICANT_G_VALUE;
}

/** What tasks answered before an update. */
export interface Baseline {
  answers: number;
  errorShare: number;
}

export const RECENT_ANSWERS = 30;

const errorShareOf = (count: StatusCounts): number =>
  errorsOfTasks(count) / Math.max(1, answersOfTasks(count));

export function baselineOf(counts: readonly StatusCounts[]): Baseline {
  const total = sumStatusCounts(counts);
  const recent = sumStatusCounts(newestCounts(counts, answersOfTasks, RECENT_ANSWERS));
  // If errors began shortly before the update, it may be meant to fix them and must not be blamed for them.
  const errorShare = Math.max(errorShareOf(total), errorShareOf(recent));
  return { answers: answersOfTasks(total), errorShare };
}

/** What tasks, old and new, have answered since the first new task began to serve. */
export interface TrialCounts {
  answers: number;
  errors: number;
  /** an estimate from the share of the serving tasks that are new */
  answersOfNewTasks: number;
  secondsWithErrors: number;
}

/** A short burst of errors does not fail an update. */
const MIN_SECONDS_WITH_ERRORS = 3;
/** The errors beyond the baseline must reach this number, and this share of the answers of new tasks. */
export const MIN_EXTRA_ERRORS = 5;
export const MIN_EXTRA_ERROR_SHARE = 0.2;

/** True if more requests fail than the baseline and chance can explain. */
export function failsMoreThanBaseline(baseline: Baseline, trial: TrialCounts): boolean {
  if (trial.secondsWithErrors < MIN_SECONDS_WITH_ERRORS) return false;
  const expectedErrors = baseline.errorShare * trial.answers;
  const extraErrors = trial.errors - expectedErrors;
  if (extraErrors < MIN_EXTRA_ERRORS) return false;
  if (extraErrors < MIN_EXTRA_ERROR_SHARE * trial.answersOfNewTasks) return false;
  const before: Proportion = [baseline.errorShare * baseline.answers, baseline.answers];
  return gTestOfRise(before, [trial.errors, trial.answers]) >= SIGNIFICANT_G_VALUE;
}
