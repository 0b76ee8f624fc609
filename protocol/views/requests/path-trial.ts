/**
 * Blames a release for a path that worked before and now mostly fails, counted over all proxies (rule C59). A
 * host publishes its counts of a path only while that path mostly fails at some proxy.
 */

import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { publishHost } from '../../membership/verdict/self.ts';
import { hostBody, liveHosts } from '../../membership/verdict/view.ts';
import type { Service } from '../../model/services/read.ts';
import {
  ALL_PATHS_KEY,
  failedProportion,
  gTestOfRise,
  type Proportion,
  SIGNIFICANT_G_VALUE,
  totalResponses,
} from '../../network/domains/answers.ts';
import {
  isUrlPathFailing,
  isUrlPathWorking,
  MIN_PATH_FAILURES,
  sumPathCounts,
  type UrlPathCount,
} from '../../network/domains/paths.ts';
import type { UrlPathWatch } from '../../reconcile/containers/local.ts';
import { writeRollout } from '../../reconcile/containers/rollout.ts';
import { MAX_URL_PATH_REPORTS, type UrlPathDifference, type UrlPathReport } from '../../rows/records/host.ts';
import { topUrlPathDifferences } from '../release/differences.ts';
import { failingPathOf, recentlyFailedPaths } from '../trial/failing-path.ts';
import {
  MIN_PATH_SAMPLE,
  updatePathWatch,
  urlPathCountOf,
  urlPathDifference,
  urlPathKey,
} from './path-counts.ts';
import type { RoutedStack, RoutedStackLookup } from './routed-stack.ts';

const REPORT_MS = 30_000;
/** Time for the other proxies to add their counts. */
const CONFIRM_MS = 6_000;
/** While the failures go on, the finding is written again after this share of a trial's time. */
const RENEW_SHARE = 0.05;

export function reviewFailingPaths(state: State, applicationOf: RoutedStackLookup['ofPath']): void {
  const { requests } = state.local;
  if (state.commands.readOnly !== null) return;
  const ofOthers = liveHosts(state)
    .filter((host) => host !== state.self)
    .flatMap((host) => hostBody(state, host)?.pathReports ?? []);
  const reports: UrlPathReport[] = [];
  const differences: UrlPathDifference[] = [];
  for (const [key, watch] of requests.paths) {
    const application = applicationOf(watch);
    if (!application) continue;
    updatePathWatch(state, watch, application);
    const { domain, path, release, before } = watch;
    const service = application.changed?.id;
    const found = service && urlPathDifference(watch);
    if (found) differences.push({ ...found, service, release, domain, path, size: Math.round(found.size) });
    if (!application.suspect || path === ALL_PATHS_KEY) continue;
    endIfMended(state, watch, application.suspect);
    const { good, failed } = sumPathCounts(watch.recent);
    const own = { domain, path, release, before, good, failed };
    const all = [own, ...ofOthers.filter((one) => one.release === release && urlPathKey(one) === key)];
    if (all.some((one) => one.failed > one.good)) reports.push(own);
    judgePath(state, watch, application, all);
  }
  const byService = [...Map.groupBy(differences, ({ service }) => service).values()];
  publish(state, reports, byService.flatMap(topUrlPathDifferences).slice(0, MAX_URL_PATH_REPORTS));
}

/**
 * Ends the finding if the path has worked since a later release. That release was the fix, although its
 * service had seemed unrelated.
 */
function endIfMended(state: State, watch: UrlPathWatch, suspect: Service): void {
  if (!isUrlPathWorking(urlPathCountOf(watch.own))) return;
  const known = failingPathOf(state, suspect);
  if (!known || known.release >= watch.release || urlPathKey(known) !== urlPathKey(watch)) return;
  writeRollout(state, suspect, { failingPath: { ...known, at: known.at + 1, bystanders: undefined } });
}

/** The part of a report whose change other proxies must hear of at once. */
const gistOf = (report: UrlPathReport): string =>
  [
    urlPathKey(report),
    report.release,
    Math.min(MIN_PATH_FAILURES, report.failed),
    report.failed > report.good,
  ].join();

const gistsOf = (reports: UrlPathReport[], differences: UrlPathDifference[]): string[] =>
  [...reports.map(gistOf), ...differences.map((one) => `${one.service} ${one.release} ${one.kind}`)].sort();

/** Where requests have always failed now and then, most of a few may fail by chance. */
function mayBeChance(
  { paths }: State['local']['requests'],
  watch: UrlPathWatch,
  recent: UrlPathCount,
): boolean {
  const whole = paths.get(urlPathKey({ domain: watch.domain, path: ALL_PATHS_KEY })) ?? watch;
  // A rarely used path has too few answers to show how often it fails, so those of its domain stand in.
  const { usual } = totalResponses(watch.usual) < MIN_PATH_SAMPLE ? whole : watch;
  const share = failedProportion(usual);
  const hasRisen = (now: Proportion): boolean => gTestOfRise(share, now) >= SIGNIFICANT_G_VALUE;
  return (
    share[0] > 0 &&
    !hasRisen([recent.failed, recent.good + recent.failed]) &&
    !hasRisen(failedProportion(watch.own))
  );
}

function publish(state: State, reports: UrlPathReport[], differences: UrlPathDifference[]): void {
  // The paths that scanners try have never worked, and must not crowd out the others.
  reports.sort(
    (a, b) => Number(isUrlPathWorking(b.before)) - Number(isUrlPathWorking(a.before)) || b.failed - a.failed,
  );
  const published = reports.slice(0, MAX_URL_PATH_REPORTS);
  const { requests } = state.local;
  const isAlike = sameValue(
    gistsOf(published, differences),
    gistsOf(requests.pathReports, requests.differences),
  );
  const isEmpty = published.length + differences.length === 0;
  if (isAlike && (isEmpty || state.now - requests.reportedAt < REPORT_MS)) return;
  requests.differences = differences;
  requests.pathReports = published;
  requests.reportedAt = state.now;
  publishHost(state);
}

function judgePath(
  state: State,
  watch: UrlPathWatch,
  { suspect, bystanders }: RoutedStack,
  reports: readonly UrlPathReport[],
): void {
  const sum = sumPathCounts(reports);
  if (!suspect || !isUrlPathFailing(sum) || mayBeChance(state.local.requests, watch, sum)) {
    watch.failingSince = undefined;
    return;
  }
  watch.failingSince ??= state.now;
  const lastFailure = watch.recent.findLast(({ failed }) => failed > 0);
  if (!lastFailure || state.now - watch.failingSince < CONFIRM_MS) return;
  // An agent that has restarted knows only from the earlier finding that the path once worked.
  const wasBlamed = recentlyFailedPaths(state, suspect).some((one) => urlPathKey(one) === urlPathKey(watch));
  if (!wasBlamed && !isUrlPathWorking(sumPathCounts(reports.map(({ before }) => before)))) return;
  watch.isBlamed = true;
  watch.baseline = watch.before;
  const { trialMs } = state.config.tunables;
  const ageMs = state.now - lastFailure.at;
  const at = Math.floor(state.wall - ageMs);
  const known = failingPathOf(state, suspect);
  if (ageMs >= trialMs || (known && at - known.at < RENEW_SHARE * trialMs)) return;
  const { domain, path, release } = watch;
  const others = known?.bystanders ?? bystanders.filter((id) => id !== suspect.id);
  writeRollout(state, suspect, { failingPath: { domain, path, release, at, bystanders: others, ...sum } });
}
