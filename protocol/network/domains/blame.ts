/** Decides whether the failed requests at a domain are the fault of a new release (rules C29, E31). */

import { goodResponses, gTestOfRise, type StatusCounts } from './answers.ts';
import {
  type Baseline,
  failsMoreThanBaseline,
  MIN_EXTRA_ERROR_SHARE,
  MIN_EXTRA_ERRORS,
  newestCounts,
  RECENT_ANSWERS,
  type TrialCounts,
} from './requests.ts';
import type { ReleaseCounts } from './upstreams.ts';

interface ErrorCount {
  answers: number;
  errors: number;
}

type ReleaseErrors = Record<keyof ReleaseCounts, ErrorCount>;

/** What one proxy has seen at a domain during the update of one service. */
export interface DomainTrial {
  all: TrialCounts;
  /** the answers that the service has given itself */
  own: ReleaseErrors;
  /** the latest seconds in which its old tasks have answered */
  latestOfOld: ErrorCount[];
  /** how many of the new tasks' requests the old ones would have failed at the same time */
  expectedErrors: number;
  /** the part of `all` that the service's old tasks have failed */
  errorsOfOld: number;
  /** the answers of other services, which may have asked this one */
  others: Map<string, ReleaseErrors>;
}

/** One second at a domain. */
interface TrialSecond {
  all: StatusCounts;
  own: ReleaseCounts | undefined;
  others: [service: string, counts: ReleaseCounts][];
  /** the numbers of new tasks and of all tasks that serve */
  fresh: number;
  serving: number;
  /** a new task may not listen yet, so the errors of gateways count neither as errors nor as answers */
  mayStart: boolean;
}

const noErrors = (): ErrorCount => ({ answers: 0, errors: 0 });
const noReleaseErrors = (): ReleaseErrors => ({ fresh: noErrors(), old: noErrors() });
const errorShare = ({ answers, errors }: ErrorCount): number => errors / Math.max(1, answers);

export const beginDomainTrial = (): DomainTrial => ({
  all: { answers: 0, errors: 0, answersOfNewTasks: 0, secondsWithErrors: 0 },
  own: noReleaseErrors(),
  latestOfOld: [],
  expectedErrors: 0,
  errorsOfOld: 0,
  others: new Map(),
});

function add(sum: ErrorCount, { answers, errors }: ErrorCount): ErrorCount {
  sum.answers += answers;
  sum.errors += errors;
  return sum;
}

function errorCountOf(count: StatusCounts | undefined, { mayStart }: TrialSecond): ErrorCount {
  if (!count) return noErrors();
  const errors = count.error + (mayStart ? 0 : count.gateway);
  return { answers: goodResponses(count) + errors, errors };
}

/** Once no old task serves, their last answers count for good, so a single error must not excuse all. */
function presentShareOfOld({ latestOfOld }: DomainTrial, { fresh, serving }: TrialSecond): number {
  const seconds =
    fresh < serving
      ? latestOfOld.slice(-1)
      : newestCounts(latestOfOld, ({ errors }) => errors, MIN_EXTRA_ERRORS);
  return errorShare(seconds.reduce(add, noErrors()));
}

/** Before a new task serves, this only notes how the old ones answer. */
export function addTrialSecond(trial: DomainTrial, second: TrialSecond): void {
  const old = errorCountOf(second.own?.old, second);
  add(trial.own.old, old);
  if (old.answers > 0)
    trial.latestOfOld = newestCounts([...trial.latestOfOld, old], ({ answers }) => answers, RECENT_ANSWERS);
  if (second.fresh === 0) return;

  const all = errorCountOf(second.all, second);
  add(trial.all, all);
  trial.all.answersOfNewTasks += (all.answers * second.fresh) / second.serving;
  if (all.errors > 0) trial.all.secondsWithErrors += 1;
  trial.errorsOfOld += old.errors;

  const fresh = errorCountOf(second.own?.fresh, second);
  add(trial.own.fresh, fresh);
  trial.expectedErrors += fresh.answers * presentShareOfOld(trial, second);

  for (const [service, counts] of second.others) {
    const sums = trial.others.get(service) ?? noReleaseErrors();
    trial.others.set(service, sums);
    add(sums.fresh, errorCountOf(counts.fresh, second));
    add(sums.old, errorCountOf(counts.old, second));
  }
}

/** Two sets of tasks that answer alike reach this value about once in 1,000 tries. */
const DISTINCT_G_VALUE = 10;

const isBeyondChance = (worse: ErrorCount, better: ErrorCount): boolean =>
  gTestOfRise([better.errors, better.answers], [worse.errors, worse.answers]) >= DISTINCT_G_VALUE;

const clearlyExceeds = (count: ErrorCount, share: number): boolean =>
  count.errors >= MIN_EXTRA_ERRORS && errorShare(count) - share >= MIN_EXTRA_ERROR_SHARE;

/** Chance is ruled out only if both have failed requests, or a quiet site would wait long for a verdict. */
const answersWorse = (one: ErrorCount, other: ErrorCount): boolean =>
  clearlyExceeds(one, errorShare(other)) && (other.errors === 0 || isBeyondChance(one, other));

/** Returns the errors that only one release of a service gives. What both of them ask is not the cause. */
function errorsOfOneRelease({ fresh, old }: ReleaseErrors): number {
  if (fresh.answers === 0 || old.answers === 0) return 0;
  if (answersWorse(old, fresh)) return old.errors;
  return answersWorse(fresh, old) ? fresh.errors : 0;
}

/** True if the proxy has seen that the service's old tasks are the ones that fail. */
export const areOldTasksWorse = ({ own }: DomainTrial): boolean =>
  own.fresh.answers > 0 && answersWorse(own.old, own.fresh);

/** The usual errors of the old tasks must not delay a verdict, so only a rise calls for a closer look. */
function areNewTasksWorse(baseline: Baseline, { own, latestOfOld, expectedErrors }: DomainTrial): boolean {
  const usual = { answers: baseline.answers, errors: baseline.errorShare * baseline.answers };
  const hasRisen = [own.old, latestOfOld.reduce(add, noErrors())].some((old) => isBeyondChance(old, usual));
  if (!hasRisen) return clearlyExceeds(own.fresh, Math.min(baseline.errorShare, errorShare(own.old)));
  const oldShare = errorShare({ answers: own.fresh.answers, errors: expectedErrors });
  return answersWorse(own.fresh, { answers: own.old.answers, errors: oldShare * own.old.answers });
}

/** Returns the answers of the new tasks, if they are worse than both the baseline and the old tasks'. */
export const ownFailures = (baseline: Baseline, trial: DomainTrial): ErrorCount | null =>
  failsMoreThanBaseline(baseline, trial.all) && areNewTasksWorse(baseline, trial) ? trial.own.fresh : null;

/**
 * Returns the answers of other services, if they are worse than the baseline. The proxy cannot see which
 * tasks they have asked, as when nginx stands before the application.
 */
export function failuresThroughOthers(baseline: Baseline, trial: DomainTrial): ErrorCount | null {
  let errors = trial.all.errors - trial.own.fresh.errors - trial.errorsOfOld;
  for (const releases of trial.others.values()) errors -= errorsOfOneRelease(releases);
  const rest = { ...trial.all, errors };
  return failsMoreThanBaseline(baseline, rest) ? rest : null;
}

export function failedTrialMessage(domain: string, baseline: Baseline, failed: ErrorCount): string {
  const percentBefore = Math.round(baseline.errorShare * 100);
  return `${failed.errors} of ${failed.answers} requests for ${domain} failed with the new release, and ${percentBefore} % before`;
}
