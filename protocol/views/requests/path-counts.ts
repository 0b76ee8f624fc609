/**
 * Keeps the latest requests for each path at this host's proxy, and whether the path worked before the latest
 * release (rule C59).
 */

import type { State } from '../../base/state.ts';
import {
  ALL_PATHS_KEY,
  emptyStatusCounts,
  failedResponses,
  goodResponses,
  type StatusCounts,
  type StatusCountTable,
  sumStatusCounts,
  totalResponses,
} from '../../network/domains/answers.ts';
import {
  compareFailureRates,
  compareLatencies,
  compareResponseForms,
  compareStatusClasses,
  type ResponseDifference,
} from '../../network/domains/compare.ts';
import {
  isUrlPathWorking,
  MAX_TRACKED_URL_PATHS,
  MIN_RECENT_REQUESTS,
  sumPathCounts,
  type UrlPathCount,
} from '../../network/domains/paths.ts';
import type { UrlPathWatch } from '../../reconcile/containers/local.ts';
import type { RoutedStack } from './routed-stack.ts';

/** A path is judged by its requests of this time, or by its last nine if those are more. */
const RECENT_MS = 60_000;

/** Requests may fail for this long before their cause is noticed. */
const NOTICE_MS = 20_000;

/** Beyond this many answers, the earlier ones count half. */
const MAX_ANSWERS = 2_000;

/** This many answers show how often a path fails. */
export const MIN_PATH_SAMPLE = 100;

const newWatch = (domain: string, path: string): UrlPathWatch => ({
  domain,
  path,
  release: '',
  recent: [],
  before: sumPathCounts([]),
  usual: emptyStatusCounts(),
  mixed: emptyStatusCounts(),
  own: emptyStatusCounts(),
  earlier: emptyStatusCounts(),
});

export const urlPathCountOf = (answers: StatusCounts): UrlPathCount => ({
  good: goodResponses(answers),
  failed: failedResponses(answers),
});

export const urlPathKey = ({ domain, path }: { domain: string; path: string }): string => `${domain} ${path}`;

export function countPathRequests(state: State, counts: StatusCountTable): void {
  const { paths } = state.local.requests;
  for (const [domain, ofDomain] of Object.entries(counts))
    for (const [path, count] of Object.entries(ofDomain)) {
      const key = urlPathKey({ domain, path });
      // The many paths at which scanners find nothing must not crowd out those that work.
      if (
        !paths.has(key) &&
        count.refused === totalResponses(count) &&
        paths.size >= MAX_TRACKED_URL_PATHS / 2
      )
        continue;
      const watch = paths.get(key) ?? newWatch(domain, path);
      watch.fresh = watch.fresh ? sumStatusCounts([watch.fresh, count]) : count;
      // Insert it again, so that the map stays in the order of the last requests.
      paths.delete(key);
      paths.set(key, watch);
    }
  for (const key of paths.keys()) {
    if (paths.size <= MAX_TRACKED_URL_PATHS) break;
    paths.delete(key);
  }
}

function filledUp(own: StatusCounts, earlier: StatusCounts): StatusCounts {
  const missing = MIN_PATH_SAMPLE - totalResponses(own);
  if (missing <= 0) return own;
  return sumStatusCounts([
    own,
    sumStatusCounts([earlier], missing / Math.max(missing, totalResponses(earlier))),
  ]);
}

function beginRelease(watch: UrlPathWatch, release: string): void {
  const own = sumStatusCounts([watch.own, watch.fresh ?? emptyStatusCounts()]);
  const { good, failed } = urlPathCountOf(own);
  const hasWorked = !watch.isBlamed && failed <= good;
  if (hasWorked)
    watch.usual = totalResponses(own) >= MIN_RECENT_REQUESTS ? own : sumStatusCounts([watch.usual, own]);
  if (hasWorked) watch.earlier = filledUp(own, watch.earlier);
  watch.own = emptyStatusCounts();
  watch.mixed = emptyStatusCounts();
  watch.fresh = undefined;
  watch.release = release;
  watch.before = watch.baseline ?? sumPathCounts([]);
  watch.recent = [];
  watch.isBlamed = false;
}

export function urlPathDifference({
  path,
  usual,
  earlier,
  mixed,
  own,
}: UrlPathWatch): ResponseDifference | undefined {
  // A few answers without a failure prove little, so those of earlier releases add to the proof.
  const failures =
    compareFailureRates(usual, own) ??
    (failedResponses(usual) === 0 ? compareFailureRates(earlier, own) : undefined);
  if (failures || path === ALL_PATHS_KEY) return failures;
  const compare = (now: StatusCounts) =>
    compareStatusClasses(usual, now) ?? compareResponseForms(usual, now) ?? compareLatencies(usual, now);
  // Just after a deploy, most answers of the new tasks are from the time when the old ones still served too.
  const isEarly = totalResponses(own) < MIN_RECENT_REQUESTS;
  return compare(own) ?? (isEarly ? compare(sumStatusCounts([mixed, own])) : undefined);
}

/** Takes in the requests since the last review. */
export function updatePathWatch(state: State, watch: UrlPathWatch, application: RoutedStack): void {
  watch.release ||= application.release;
  if (watch.release !== application.release) beginRelease(watch, application.release);
  const answers = watch.fresh;
  watch.fresh = undefined;
  if (answers && !application.isChanging)
    watch.own = sumStatusCounts([watch.own, answers], totalResponses(watch.own) > MAX_ANSWERS ? 0.5 : 1);
  else if (answers && application.hasBegun) watch.mixed = sumStatusCounts([watch.mixed, answers]);
  const fresh = answers && urlPathCountOf(application.excuse(answers));
  if (application.isDisturbed) {
    watch.recent = watch.recent.filter(({ at }) => state.now - at > NOTICE_MS);
    if (fresh && isUrlPathWorking(fresh)) watch.baseline ??= fresh;
    return;
  }
  if (!fresh || requestsIn(fresh) === 0) return;
  watch.recent.push({ ...fresh, at: state.now });
  while (isOldestSpare(state, watch.recent)) watch.recent.shift();
  // The errors of a bad release must not excuse the next one.
  const isOnTrial = application.suspect !== undefined && (isUrlPathWorking(watch.before) || watch.isBlamed);
  const sum = sumPathCounts(watch.recent);
  if (!isOnTrial || sum.failed === 0) watch.baseline = sum;
}

const requestsIn = ({ good, failed }: UrlPathCount): number => good + failed;

const isOldestSpare = (state: State, [oldest, ...rest]: UrlPathWatch['recent']): boolean =>
  oldest !== undefined &&
  state.now - oldest.at > RECENT_MS &&
  requestsIn(sumPathCounts(rest)) >= MIN_RECENT_REQUESTS;
