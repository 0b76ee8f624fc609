/** Counts of requests for a domain at one proxy, and what they prove (rules C29, E11). */

/** The requests of about a second. */
export interface RequestCount {
  all: number;
  /** those with a status of 500 or more, also from the proxy itself, and those whose visitor gave up waiting */
  failed: number;
  /** those that a task has answered, but not with a status from 400 to 499 */
  answered: number;
  /** those that a task has answered with a failure */
  errors: number;
  /** the errors at paths that have been answered well before; those of scanners are not */
  regressions: number;
  /** those of them with the status 502, 503 or 504, as from a gateway whose server is starting */
  unavailable: number;
}

export const NO_REQUESTS: RequestCount = {
  all: 0,
  failed: 0,
  answered: 0,
  errors: 0,
  regressions: 0,
  unavailable: 0,
};

/** Adds up the newest counts, until they have `enough` of this kind. */
function newest(counts: readonly RequestCount[], kind: keyof RequestCount, enough: number): RequestCount {
  const sum = { ...NO_REQUESTS };
  for (let at = counts.length - 1; at >= 0 && sum[kind] < enough; at--)
    for (const key of Object.keys(sum) as (keyof RequestCount)[]) sum[key] += counts[at]![key];
  return sum;
}

/** A domain begins to fail above one half of its last 20 requests, and is well again below a quarter. */
export function isMostlyFailing(counts: readonly RequestCount[], wasFailing: boolean): boolean {
  const { all, failed } = newest(counts, 'all', 20);
  return all >= 10 && failed > all / (wasFailing ? 4 : 2);
}

/** The requests before an update. */
interface Baseline {
  answered: number;
  /** the share of errors in all of them, or in the latest if that is higher, as when the update is to mend something */
  errorShare: number;
}

export function baselineOf(counts: readonly RequestCount[]): Baseline {
  const [whole, latest] = [
    newest(counts, 'answered', Number.POSITIVE_INFINITY),
    newest(counts, 'answered', 30),
  ];
  const shareOf = ({ errors, answered }: RequestCount): number => errors / Math.max(1, answered);
  return { answered: whole.answered, errorShare: Math.max(shareOf(whole), shareOf(latest)) };
}

/** The requests while new tasks serve. */
export interface Trial {
  answered: number;
  errors: number;
  /** the requests that reached new tasks, judged by their share of the tasks */
  atNew: number;
  /** the number of counts with an error */
  badSeconds: number;
}

const LEAST = { errors: 5, seconds: 3, shareOfNew: 0.2 };
/** Equal shares of errors give this value of the G-test about once in 100,000 tries. */
const SIGNIFICANT = 20;

/** True if new tasks fail requests, beyond chance and beyond what failed before. */
export function failsRequests({ answered, errorShare }: Baseline, trial: Trial): boolean {
  const excess = trial.errors - errorShare * trial.answered;
  if (trial.badSeconds < LEAST.seconds || excess < Math.max(LEAST.errors, LEAST.shareOfNew * trial.atNew))
    return false;
  const errors = errorShare * answered;
  const apart = logLikelihood(errors, answered) + logLikelihood(trial.errors, trial.answered);
  return 2 * (apart - logLikelihood(errors + trial.errors, answered + trial.answered)) >= SIGNIFICANT;
}

const logLikelihood = (errors: number, all: number): number =>
  [errors, all - errors].reduce((sum, part) => sum + (part > 0 ? part * Math.log(part / all) : 0), 0);

const VERDICT = 'failed with the new release';

export const verdictText = (domain: string, { errorShare }: Baseline, { errors, answered }: Trial): string =>
  `${errors} of ${answered} requests for ${domain} ${VERDICT}, and ${Math.round(errorShare * 100)} % before`;

/** True if a reason has that text. The row of a rollback keeps nothing else of its cause. */
export const isOfRequests = (why: string): boolean => why.includes(VERDICT);
