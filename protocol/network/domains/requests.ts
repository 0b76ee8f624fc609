/** Counts of the requests for a domain at one proxy, and the tests that tell whether they fail (rules C29, E11). */

import type { PathCount } from './paths.ts';

/**
 * The requests of about one second, or under load a fair sample of them.
 * `all` and `failed` are what visitors saw, and tell whether a domain is failing.
 * The other four count only what tasks answered, and judge an update. Each of those is a subset of the one before it.
 */
export interface RequestCount {
  all: number;
  /** requests that got a status of 500 or more, from a task or from the proxy, or whose visitor gave up waiting; also rejected ones, until the domain has had a success */
  failed: number;
  /** requests that a task answered with a success or an error; most statuses from 400 to 499 are neither */
  taskAnswers: number;
  /** task answers that were server errors, or with which the application rejects its visitors */
  taskErrors: number;
  /** task errors at paths that have worked before, which leaves out the errors that scanners cause */
  regressions: number;
  /** regressions with status 502, 503 or 504, which a gateway in the task sends while its server is starting */
  gatewayRegressions: number;
  /** the same requests under the names of `pathStarts` */
  paths?: Record<string, PathCount>;
}

export const NO_REQUESTS: RequestCount = {
  all: 0,
  failed: 0,
  taskAnswers: 0,
  taskErrors: 0,
  regressions: 0,
  gatewayRegressions: 0,
};

const COUNTERS = Object.keys(NO_REQUESTS) as Exclude<keyof RequestCount, 'paths'>[];

/** Adds up counts from the newest backwards, and stops as soon as the sum is large enough. */
function sumNewest(counts: readonly RequestCount[], isEnough: (sum: RequestCount) => boolean): RequestCount {
  const sum = { ...NO_REQUESTS };
  for (const count of counts.toReversed()) {
    if (isEnough(sum)) break;
    for (const counter of COUNTERS) sum[counter] += count[counter];
  }
  return sum;
}

const sumAll = (counts: readonly RequestCount[]): RequestCount => sumNewest(counts, () => false);

/** A domain is judged by about this many of its latest requests. */
const RECENT_REQUESTS = 20;
const MIN_REQUESTS = 10;
/** A domain counts as failing once more than this share of its requests fail. */
const FAILING_SHARE = 0.5;
/** It has recovered when the share is down to this. The gap keeps the verdict from flapping. */
const RECOVERED_SHARE = 0.25;
/** It has also recovered after this many good answers in a row, which a quiet domain reaches much sooner. */
const RECOVERED_RUN = 8;

export function isMostlyFailing(counts: readonly RequestCount[], wasFailing: boolean): boolean {
  const recent = sumNewest(counts, ({ all }) => all >= RECENT_REQUESTS);
  if (recent.all < MIN_REQUESTS) return false;
  const run = sumNewest(counts, ({ taskAnswers }) => taskAnswers >= RECOVERED_RUN);
  if (run.failed === 0) return false;
  const toleratedShare = wasFailing ? RECOVERED_SHARE : FAILING_SHARE;
  return recent.failed > recent.all * toleratedShare;
}

/** What tasks answered before an update. */
interface Baseline {
  answers: number;
  errorShare: number;
}

const RECENT_ANSWERS = 30;

const errorShareOf = ({ taskErrors, taskAnswers }: RequestCount): number =>
  taskErrors / Math.max(1, taskAnswers);

export function baselineOf(counts: readonly RequestCount[]): Baseline {
  const total = sumAll(counts);
  const recent = sumNewest(counts, ({ taskAnswers }) => taskAnswers >= RECENT_ANSWERS);
  // If errors began shortly before the update, it may be meant to fix them and must not be blamed for them.
  const errorShare = Math.max(errorShareOf(total), errorShareOf(recent));
  return { answers: total.taskAnswers, errorShare };
}

/** What tasks, old and new, have answered since the first new task began to serve. */
export interface Trial {
  answers: number;
  errors: number;
  /** an estimate from the share of the serving tasks that are new */
  answersOfNewTasks: number;
  secondsWithErrors: number;
}

/** A short burst of errors does not fail an update. */
const MIN_SECONDS_WITH_ERRORS = 3;
/** The errors beyond the baseline must reach this number, and this share of the answers of new tasks. */
const MIN_EXTRA_ERRORS = 5;
const MIN_EXTRA_ERROR_SHARE = 0.2;
/** If the error rate has not changed, the G-test reaches this value about once in 100,000 tries. */
const SIGNIFICANT_G = 20;

/** True if the new tasks fail more requests than the baseline and chance can explain. */
export function failsRequests(baseline: Baseline, trial: Trial): boolean {
  if (trial.secondsWithErrors < MIN_SECONDS_WITH_ERRORS) return false;
  const expectedErrors = baseline.errorShare * trial.answers;
  const extraErrors = trial.errors - expectedErrors;
  if (extraErrors < MIN_EXTRA_ERRORS) return false;
  if (extraErrors < MIN_EXTRA_ERROR_SHARE * trial.answersOfNewTasks) return false;
  return gTest(baseline, trial) >= SIGNIFICANT_G;
}

/** Measures how much better two error rates, one before the update and one during it, explain the counts than a single rate. */
function gTest(baseline: Baseline, trial: Trial): number {
  const errorsBefore = baseline.errorShare * baseline.answers;
  const before = logLikelihood(errorsBefore, baseline.answers);
  const during = logLikelihood(trial.errors, trial.answers);
  const pooled = logLikelihood(errorsBefore + trial.errors, baseline.answers + trial.answers);
  return 2 * (before + during - pooled);
}

function logLikelihood(errors: number, answers: number): number {
  const term = (count: number): number => (count > 0 ? count * Math.log(count / answers) : 0);
  const successes = answers - errors;
  return term(errors) + term(successes);
}

export function verdictText(domain: string, baseline: Baseline, trial: Trial): string {
  const percentBefore = Math.round(baseline.errorShare * 100);
  return `${trial.errors} of ${trial.answers} requests for ${domain} failed with the new release, and ${percentBefore} % before`;
}
