/** Finds how the answers at a path differ from those of the previous release, beyond chance (rule C59). */

import type { RegressionKind } from '../../base/contract/findings.ts';
import {
  failedProportion,
  goodResponses,
  gTestOfRise,
  OTHER_RESPONSE_FORM,
  type ResponseForms,
  type StatusCounts,
  totalResponses,
  WITH_BODY_FORM,
} from './answers.ts';

export interface ResponseDifference {
  kind: RegressionKind;
  /** the words that follow the path */
  change: string;
  /** the number of requests that show it */
  size: number;
}

type Comparison = (before: StatusCounts, now: StatusCounts) => ResponseDifference | undefined;

/**
 * The G value for a warning; chance reaches it about once in 4,000 tries. A warning stops nothing, so it
 * needs less proof than an alarm.
 */
const NOTABLE = 12;
const MIN_ANSWERS = 3;
const SLOW_MS = 1_000;
const SLOW_FACTOR = 3;
const STATUSES = { ok: '2xx', redirect: '3xx', refused: '4xx' };

const usualClass = (answers: StatusCounts) =>
  (['ok', 'redirect', 'refused'] as const).find((one) => answers[one] > totalResponses(answers) / 2);

export const compareStatusClasses: Comparison = (before, now) => {
  const was = usualClass(before);
  const is = usualClass(now);
  if (!was || !is || was === is || now[is] < MIN_ANSWERS) return undefined;
  // A recovery needs no warning, but a page that has lost its protection does.
  if (was === 'refused' && is === 'ok' && before.denied === 0) return undefined;
  if (gTestOfRise([before[is], totalResponses(before)], [now[is], totalResponses(now)]) < NOTABLE)
    return undefined;
  const change = `answered ${STATUSES[was]}, and now answers ${STATUSES[is]}`;
  return { kind: 'changed-answers', change, size: now[is] };
};

/**
 * The share that one form must have had before. A mix of forms depends on the visitors, and says nothing
 * about a release.
 */
const STEADY_SHARE = 0.9;

function formAbove(share: number, forms: ResponseForms) {
  const all = Object.values(forms).reduce((sum, count) => sum + count, 0);
  const found = Object.entries(forms).find(
    ([form, count]) => form !== OTHER_RESPONSE_FORM && count > share * all,
  );
  return found && { form: found[0], count: found[1], all };
}

function newForm(before: ResponseForms, now: ResponseForms, change: string): ResponseDifference | undefined {
  const was = formAbove(STEADY_SHARE, before);
  const is = formAbove(0.5, now);
  // A page that gets its body back has recovered.
  if (!was || !is || is.form === was.form || is.form === WITH_BODY_FORM) return undefined;
  if (Math.min(was.count, is.count) < MIN_ANSWERS) return undefined;
  if (gTestOfRise([was.all - was.count, was.all], [is.count, is.all]) < NOTABLE) return undefined;
  return { kind: 'changed-answers', change, size: is.count };
}

/**
 * Reports a page that has lost its body or redirects elsewhere. The message names no redirect target, which
 * may be meant for one visitor alone.
 */
export const compareResponseForms: Comparison = (before, now) =>
  newForm(before.bodies, now.bodies, 'answered with content, and now answers 200 with an empty body') ??
  newForm(before.targets, now.targets, 'now redirects to a different address');

export const compareFailureRates: Comparison = (before, now) => {
  const [failedBefore, allBefore] = failedProportion(before);
  const [failed, all] = failedProportion(now);
  if (failed < MIN_ANSWERS || gTestOfRise([failedBefore, allBefore], [failed, all]) < NOTABLE)
    return undefined;
  const percent = (share: number): string => `${Number((100 * share).toPrecision(2))} %`;
  const change = `failed ${percent(failedBefore / allBefore)} of its requests, and now fails ${percent(failed / all)}`;
  return { kind: 'more-failures', change, size: failed };
};

/**
 * The time is a geometric mean, which a few slow answers hardly move. `doubt` is the variance of its
 * logarithm.
 */
function timeOf(answers: StatusCounts): { ms: number; doubt: number } {
  const count = goodResponses(answers);
  const mean = answers.logMs / count;
  return { ms: Math.exp(mean), doubt: (answers.logMsSquared / count - mean * mean) / (count - 1) };
}

export const compareLatencies: Comparison = (before, now) => {
  if (Math.min(goodResponses(before), goodResponses(now)) < MIN_ANSWERS) return undefined;
  const was = timeOf(before);
  const is = timeOf(now);
  if (is.ms <= SLOW_MS || is.ms < SLOW_FACTOR * was.ms) return undefined;
  if (Math.log(is.ms / was.ms) ** 2 < NOTABLE * (was.doubt + is.doubt)) return undefined;
  const seconds = (ms: number): string => `${Number((ms / 1_000).toPrecision(2))} s`;
  const change = `took ${seconds(was.ms)}, and now takes ${seconds(is.ms)}`;
  return { kind: 'slower-answers', change, size: goodResponses(now) };
};
