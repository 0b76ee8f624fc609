/**
 * Holds a path against a release if it worked before and now mostly fails, counted over all proxies (rule C59). A host
 * publishes its counts of a path only while that path mostly fails at some proxy.
 */

import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { publishHost } from '../../membership/verdict/self.ts';
import { hostBody, liveHosts } from '../../membership/verdict/view.ts';
import type { Service } from '../../model/services/read.ts';
import { isFailing, isWorking, MIN_FAILURES, sumOf } from '../../network/domains/paths.ts';
import type { PathWatch } from '../../reconcile/containers/local.ts';
import { writeUpdate } from '../../reconcile/containers/rollout.ts';
import { MAX_PATH_REPORTS, type PathReport } from '../../rows/records/host.ts';
import { failingPathOf, recentlyFailed } from '../trial/failing-path.ts';
import { surveyApplications } from './application.ts';
import { pathKey, updatePath } from './path-counts.ts';

const REVIEW_MS = 3_000;
const REPORT_MS = 30_000;
/** Time for the other proxies to add their counts. */
const CONFIRM_MS = 6_000;
/** While the failures go on, the finding is written again after this share of a trial's time. */
const RENEW_SHARE = 0.05;

export function reviewPaths(state: State): void {
  const { requests } = state.local;
  if (requests.paths.size === 0 || state.now < requests.reviewAt || state.commands.readOnly !== null) return;
  requests.reviewAt = state.now + REVIEW_MS;
  const applicationOf = surveyApplications(state);
  const ofOthers = liveHosts(state)
    .filter((host) => host !== state.self)
    .flatMap((host) => hostBody(state, host)?.pathReports ?? []);
  const reports: PathReport[] = [];
  for (const [key, watch] of requests.paths) {
    const application = applicationOf(watch);
    if (!application) continue;
    updatePath(state, watch, application);
    if (!application.suspect) continue;
    const { domain, path, release, before } = watch;
    const { good, failed } = sumOf(watch.recent);
    const own = { domain, path, release, before, good, failed };
    const all = [own, ...ofOthers.filter((one) => one.release === release && pathKey(one) === key)];
    if (all.some((one) => one.failed > one.good)) reports.push(own);
    judgePath(state, watch, application.suspect, all);
  }
  publish(state, reports);
}

/** The part of a report whose change other proxies must hear of at once. */
const gistOf = (report: PathReport): string =>
  [
    pathKey(report),
    report.release,
    Math.min(MIN_FAILURES, report.failed),
    report.failed > report.good,
  ].join();

function publish(state: State, reports: PathReport[]): void {
  // The paths that scanners try have never worked, and must not crowd out the others.
  reports.sort((a, b) => Number(isWorking(b.before)) - Number(isWorking(a.before)) || b.failed - a.failed);
  const published = reports.slice(0, MAX_PATH_REPORTS);
  const { requests } = state.local;
  const isAlike = sameValue(published.map(gistOf).sort(), requests.pathReports.map(gistOf).sort());
  if (isAlike && (published.length === 0 || state.now - requests.reportedAt < REPORT_MS)) return;
  requests.pathReports = published;
  requests.reportedAt = state.now;
  publishHost(state);
}

function judgePath(state: State, watch: PathWatch, suspect: Service, reports: readonly PathReport[]): void {
  const sum = sumOf(reports);
  if (!isFailing(sum)) {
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
  writeUpdate(state, suspect, { failingPath: { domain, path, release, at, ...sum } });
}
