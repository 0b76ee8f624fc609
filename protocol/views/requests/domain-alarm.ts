/**
 * Tells which domains mostly fail at this host's proxy. An alarm belongs to the release that raised it
 * (rule E11).
 */

import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { publishHost } from '../../membership/verdict/self.ts';
import {
  ALL_PATHS_KEY,
  failedResponses,
  type StatusCountTable,
  sumStatusCounts,
  totalResponses,
} from '../../network/domains/answers.ts';
import { areLatestFailing, isDomainFailing } from '../../network/domains/requests.ts';
import type { DomainWatch } from '../../reconcile/containers/local.ts';
import { MAX_FAILING_DOMAINS } from '../../rows/records/host.ts';
import { isAlarmCurrent, latestStackReleaseId } from '../trial/failing-path.ts';
import type { RoutedStack } from './routed-stack.ts';

/** For each domain, the counts of this many seconds with requests are kept. */
const KEPT = 300;
const FORGET_MS = 3_600_000;
const ALARM_MS = 600_000;

export function countDomainRequests(state: State, table: StatusCountTable): void {
  const { domains } = state.local.requests;
  for (const [name, { [ALL_PATHS_KEY]: count }] of Object.entries(table)) {
    if (!count) continue;
    const watch: DomainWatch = domains.get(name) ?? { at: 0, failedAt: 0, counts: [], own: 0, fresh: 0 };
    domains.set(name, watch);
    watch.at = state.now;
    if (failedResponses(count) > 0) watch.failedAt = state.now;
    watch.counts = [...watch.counts, count].slice(-KEPT);
    watch.own += 1;
    watch.fresh += 1;
  }
}

export function reviewDomainAlarms(state: State, applicationsOf: (domain: string) => RoutedStack[]): void {
  const { requests } = state.local;
  const failing: typeof requests.failing = [];
  const excused: string[] = [];
  for (const [domain, watch] of requests.domains) {
    if (state.now - watch.at > FORGET_MS) requests.domains.delete(domain);
    const applications = applicationsOf(domain);
    const services = applications.flatMap(({ stack }) => stack);
    const alarm = requests.failing.find((one) => one.domain === domain);
    const release = latestStackReleaseId(services);
    const isReplaced = alarm ? !isAlarmCurrent(alarm, services) : release !== (watch.release ?? release);
    watch.release = release;
    const reviewed = Math.max(0, watch.counts.length - watch.fresh);
    const fresh = sumStatusCounts(watch.counts.slice(reviewed));
    watch.fresh = 0;
    const isExcused = applications.some(
      (one) => one.isChanging || (!alarm && failedResponses(one.excuse(fresh)) < failedResponses(fresh) / 2),
    );
    const isStale = state.now - watch.failedAt > ALARM_MS;
    const keepsExcused = !isStale && applications.some(({ isChanging }) => isChanging);
    watch.excused = keepsExcused ? [...(watch.excused ?? []), fresh].filter(totalResponses).slice(-KEPT) : [];
    if (areLatestFailing(watch.excused, requests.excused.includes(domain))) excused.push(domain);
    // Drop the excused seconds, so that they do not count as the usual failure rate either.
    if (isExcused && !isReplaced && failedResponses(fresh) > 0)
      watch.counts = watch.counts.slice(0, reviewed);
    if (isReplaced || isExcused || isStale) watch.own = 0;
    if (!isDomainFailing(watch.counts, watch.own, alarm !== undefined)) continue;
    failing.push(alarm ?? { domain, release, bystanders: applications.at(-1)?.bystanders });
  }
  const published = [failing.slice(0, MAX_FAILING_DOMAINS), excused.slice(0, MAX_FAILING_DOMAINS)] as const;
  if (sameValue(published, [requests.failing, requests.excused])) return;
  [requests.failing, requests.excused] = published;
  publishHost(state);
}
