/** Blames a release for a path that worked before and now mostly fails, counted over all proxies (rule C59). A host publishes its counts of a path only while that path mostly fails at some proxy. */

import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { publishHost } from '../../membership/verdict/self.ts';
import { hostBody, liveHosts } from '../../membership/verdict/view.ts';
import type { Service } from '../../model/services/read.ts';
import {
  allIn,
  failedShare,
  riseOf,
  type Share,
  SIGNIFICANT,
  WHOLE_DOMAIN,
} from '../../network/domains/answers.ts';
import { isFailing, isWorking, MIN_FAILURES, type PathCount, sumOf } from '../../network/domains/paths.ts';
import type { PathWatch } from '../../reconcile/containers/local.ts';
import { writeUpdate } from '../../reconcile/containers/rollout.ts';
import { MAX_PATH_REPORTS, type PathDifference, type PathReport } from '../../rows/records/host.ts';
import { largestOf } from '../release/differences.ts';
import { failingPathOf, recentlyFailed } from '../trial/failing-path.ts';
import type { Application, Survey } from './application.ts';
import { differenceOf, ENOUGH_ANSWERS, pathCountOf, pathKey, updatePath } from './path-counts.ts';

const REPORT_MS = 30_000;
/** Time for the other proxies to add their counts. */
const CONFIRM_MS = 6_000;
/** While the failures go on, the finding is written again after this share of a trial's time. */
const RENEW_SHARE = 0.05;

export function reviewPaths(state: State, applicationOf: Survey['ofPath']): void {
  const { requests } = state.local;
  if (state.commands.readOnly !== null) return;
  const ofOthers = liveHosts(state)
    .filter((host) => host !== state.self)
    .flatMap((host) => hostBody(state, host)?.pathReports ?? []);
  const reports: PathReport[] = [];
  const differences: PathDifference[] = [];
  for (const [key, watch] of requests.paths) {
    const application = applicationOf(watch);
    if (!application) continue;
    updatePath(state, watch, application);
    const { domain, path, release, before } = watch;
    const service = application.changed?.id;
    const found = service && differenceOf(watch);
    if (found) differences.push({ ...found, service, release, domain, path, size: Math.round(found.size) });
    if (!application.suspect || path === WHOLE_DOMAIN) continue;
    endIfMended(state, watch, application.suspect);
    const { good, failed } = sumOf(watch.recent);
    const own = { domain, path, release, before, good, failed };
    const all = [own, ...ofOthers.filter((one) => one.release === release && pathKey(one) === key)];
    if (all.some((one) => one.failed > one.good)) reports.push(own);
    judgePath(state, watch, application, all);
  }
  const byService = [...Map.groupBy(differences, ({ service }) => service).values()];
  publish(state, reports, byService.flatMap(largestOf).slice(0, MAX_PATH_REPORTS));
}

/** Ends the finding if the path has worked since a later release. That release was the fix, although its service had seemed unrelated. */
function endIfMended(state: State, watch: PathWatch, suspect: Service): void {
  if (!isWorking(pathCountOf(watch.own))) return;
  const known = failingPathOf(state, suspect);
  if (!known || known.release >= watch.release || pathKey(known) !== pathKey(watch)) return;
  writeUpdate(state, suspect, { failingPath: { ...known, at: known.at + 1, bystanders: undefined } });
}

/** The part of a report whose change other proxies must hear of at once. */
const gistOf = (report: PathReport): string =>
  [
    pathKey(report),
    report.release,
    Math.min(MIN_FAILURES, report.failed),
    report.failed > report.good,
  ].join();

const gistsOf = (reports: PathReport[], differences: PathDifference[]): string[] =>
  [...reports.map(gistOf), ...differences.map((one) => `${one.service} ${one.release} ${one.kind}`)].sort();

/** Where requests have always failed now and then, most of a few may fail by chance. */
function mayBeChance({ paths }: State['local']['requests'], watch: PathWatch, recent: PathCount): boolean {
  const whole = paths.get(pathKey({ domain: watch.domain, path: WHOLE_DOMAIN })) ?? watch;
  // A rarely used path has too few answers to show how often it fails, so those of its domain stand in.
  const { usual } = allIn(watch.usual) < ENOUGH_ANSWERS ? whole : watch;
  const share = failedShare(usual);
  const hasRisen = (now: Share): boolean => riseOf(share, now) >= SIGNIFICANT;
  return (
    share[0] > 0 &&
    !hasRisen([recent.failed, recent.good + recent.failed]) &&
    !hasRisen(failedShare(watch.own))
  );
}

function publish(state: State, reports: PathReport[], differences: PathDifference[]): void {
  // The paths that scanners try have never worked, and must not crowd out the others.
  reports.sort((a, b) => Number(isWorking(b.before)) - Number(isWorking(a.before)) || b.failed - a.failed);
  const published = reports.slice(0, MAX_PATH_REPORTS);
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
  watch: PathWatch,
  { suspect, bystanders }: Application,
  reports: readonly PathReport[],
): void {
  const sum = sumOf(reports);
  if (!suspect || !isFailing(sum) || mayBeChance(state.local.requests, watch, sum)) {
    watch.failingSince = undefined;
    return;
  }
  watch.failingSince ??= state.now;
  const lastFailure = watch.recent.findLast(({ failed }) => failed > 0);
  if (!lastFailure || state.now - watch.failingSince < CONFIRM_MS) return;
  // An agent that has restarted knows only from the earlier finding that the path once worked.
  const wasBlamed = recentlyFailed(state, suspect).some((one) => pathKey(one) === pathKey(watch));
  if (!wasBlamed && !isWorking(sumOf(reports.map(({ before }) => before)))) return;
  watch.isBlamed = true;
  watch.baseline = watch.before;
  const { trialMs } = state.config.tunables;
  const ageMs = state.now - lastFailure.at;
  const at = Math.floor(state.wall - ageMs);
  const known = failingPathOf(state, suspect);
  if (ageMs >= trialMs || (known && at - known.at < RENEW_SHARE * trialMs)) return;
  const { domain, path, release } = watch;
  const others = known?.bystanders ?? bystanders.filter((id) => id !== suspect.id);
  writeUpdate(state, suspect, { failingPath: { domain, path, release, at, bystanders: others, ...sum } });
}
