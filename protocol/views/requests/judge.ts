/**
 * Judges the requests at this host's proxy: which domains mostly fail, and whether an update has made them
 * fail (rules C29, E11).
 */

import { isStateful, updateConfigStamp, updateFailures } from '../../auction/slots/rollout-rows.ts';
import { servingClaim } from '../../auction/slots/slots.ts';
import { stackMates } from '../../auction/start-order/dependency-down.ts';
import { slotViewsOf } from '../../auction/updates/watch.ts';
import type { State } from '../../base/state.ts';
import { isJobModeOrOneOff, type Service } from '../../model/services/read.ts';
import { routesOf } from '../../model/services/routes.ts';
import { updatePolicyOf } from '../../model/services/update-policy.ts';
import { ALL_PATHS_KEY, type ProxiedAnswer, type StatusCountTable } from '../../network/domains/answers.ts';
import {
  addTrialSecond,
  areOldTasksWorse,
  beginDomainTrial,
  type DomainTrial,
  failedTrialMessage,
  failuresThroughOthers,
  ownFailures,
} from '../../network/domains/blame.ts';
import { baselineOf } from '../../network/domains/requests.ts';
import { countByRelease } from '../../network/domains/upstreams.ts';
import type { UpdateTrafficWatch } from '../../reconcile/containers/local.ts';
import { hasOlderClaims, writeRollout } from '../../reconcile/containers/rollout.ts';
import { updateProgressInfo } from '../queries/update.ts';
import { areRequestsWatched, latestStackReleaseId } from '../trial/failing-path.ts';
import { hasUnrelatedStackTrouble, mayBeStarting } from './disturbed.ts';
import { countDomainRequests, reviewDomainAlarms } from './domain-alarm.ts';
import { countPathRequests } from './path-counts.ts';
import { reviewFailingPaths } from './path-trial.ts';
import { surveyRoutedStacks } from './routed-stack.ts';

const REVIEW_MS = 3_000;
/** Requests do not count for this long after a disturbance. */
const SETTLE_MS = 4_000;

/** One second at this host's proxy. */
interface Report {
  counts: StatusCountTable;
  byRelease: ReturnType<typeof countByRelease>;
}

export function onRequestCounts(state: State, counts: StatusCountTable, answers: ProxiedAnswer[]): void {
  if (state.commands.readOnly === null) watchUpdates(state, counts, answers);
  countPathRequests(state, counts);
  countDomainRequests(state, counts);
}

/**
 * Called once a second. A new release is reviewed at once, so that its answers do not count for the old one.
 */
export function reviewProxyRequests(state: State): void {
  const { requests } = state.local;
  if (requests.paths.size === 0) return;
  const release = latestStackReleaseId([...state.services.values()]);
  if (release === requests.release && state.now < requests.reviewAt) return;
  requests.release = release;
  requests.reviewAt = state.now + REVIEW_MS;
  const survey = surveyRoutedStacks(state);
  reviewDomainAlarms(state, survey.ofDomain);
  reviewFailingPaths(state, survey.ofPath);
}

function watchUpdates(state: State, counts: StatusCountTable, answers: ProxiedAnswer[]): void {
  const { requests } = state.local;
  const updated = [...state.services.values()].filter((service) => isJudged(state, service));
  // A database that is updated with its application is seldom the cause, and cannot be rolled back.
  const suspects = updated.filter(
    (one) =>
      !isStateful(state, one) ||
      !updated.some((other) => other.stack === one.stack && !isStateful(state, other)),
  );
  const before = requests.watches;
  requests.watches = new Map();
  if (suspects.length === 0) return;
  const report = { counts, byRelease: countByRelease(state, answers) };
  for (const service of suspects) {
    const key = `${service.id} ${service.generation} ${updateConfigStamp(state.table, service)}`;
    const watch = before.get(key) ?? { countsFrom: 0, before: new Map(), trials: new Map() };
    requests.watches.set(key, watch);
    watchUpdate(state, service, watch, report);
  }
}

const isJudged = (state: State, service: Service): boolean =>
  !isJobModeOrOneOff(service) &&
  areRequestsWatched(service) &&
  hasOlderClaims(state, service) &&
  updatePolicyOf(service).onFailure !== 'continue' &&
  !service.isRollback &&
  !updateFailures(state, service).isOfRequests &&
  updateProgressInfo(state, service).update === 'updating';

function watchUpdate(state: State, service: Service, watch: UpdateTrafficWatch, report: Report): void {
  const { domains } = state.local.requests;
  const stack = stackMates(state, service);
  if (hasUnrelatedStackTrouble(state, service, stack)) watch.countsFrom = state.now + SETTLE_MS;
  const serving = slotViewsOf(state, service).flatMap(({ slot }) => servingClaim(state, slot) ?? []);
  const fresh = serving.filter(({ row }) => row.group === service.generation);
  const mayStart = fresh.some((claim) => mayBeStarting(state, claim));
  const tasks = { fresh: fresh.length, serving: serving.length, mayStart };
  for (const name of new Set(stack.flatMap(({ spec }) => routesOf(spec).map((route) => route.name)))) {
    if (fresh.length > 0 && !watch.before.has(name)) watch.before.set(name, domains.get(name)?.counts ?? []);
    const all = report.counts[name]?.[ALL_PATHS_KEY];
    if (!all || state.now < watch.countsFrom) continue;
    const services = report.byRelease.get(name);
    const others = [...(services ?? [])].filter(([id]) => id !== service.id);
    const trial = watch.trials.get(name) ?? beginDomainTrial();
    watch.trials.set(name, trial);
    addTrialSecond(trial, { all, own: services?.get(service.id), others, ...tasks });
    const why = fresh.length > 0 ? whyTrialFailed(watch, name, trial) : null;
    if (why === null) continue;
    // These failures must not excuse the next release.
    const past = domains.get(name);
    if (past && !isStateful(state, service)) past.counts = watch.before.get(name) ?? [];
    writeRollout(state, service, { requests: { config: updateConfigStamp(state.table, service), why } });
    return;
  }
}

function whyTrialFailed(watch: UpdateTrafficWatch, domain: string, trial: DomainTrial): string | null {
  const baseline = baselineOf(watch.before.get(domain) ?? []);
  // Other services also ask the old tasks, and pass their errors on.
  const isOfOldTasks = [...watch.trials.values()].some(areOldTasksWorse);
  const failed =
    ownFailures(baseline, trial) ?? (isOfOldTasks ? null : failuresThroughOthers(baseline, trial));
  return failed && failedTrialMessage(domain, baseline, failed);
}
