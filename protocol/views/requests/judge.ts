/**
 * Judges the requests at this host's proxy: which domains mostly fail, and whether an update has made them
 * fail (rules C29, E11).
 */

import { isStateful, updateConfigStamp, updateFailures } from '../../auction/slots/rollout-rows.ts';
import { servingClaim } from '../../auction/slots/slots.ts';
import { stackMates } from '../../auction/start-order/dependency-down.ts';
import { slotViewsOf } from '../../auction/updates/watch.ts';
import type { State } from '../../base/state.ts';
import { isRollback } from '../../model/services/history.ts';
import { isJobModeOrOneOff, type Service } from '../../model/services/read.ts';
import { routesOf } from '../../model/services/routes.ts';
import { updatePolicyOf } from '../../model/services/update-policy.ts';
import {
  ALL_PATHS_KEY,
  goodResponses,
  type StatusCounts,
  type StatusCountTable,
} from '../../network/domains/answers.ts';
import {
  baselineOf,
  failedTrialMessage,
  failsMoreThanBaseline,
  type TrialCounts,
} from '../../network/domains/requests.ts';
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

export function onRequestCounts(state: State, counts: StatusCountTable): void {
  if (state.commands.readOnly === null) watchUpdates(state, counts);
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

function watchUpdates(state: State, counts: StatusCountTable): void {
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
  for (const service of suspects) {
    const key = `${service.id} ${service.generation} ${updateConfigStamp(state.table, service)}`;
    const watch = before.get(key) ?? { countsFrom: 0, domains: new Map() };
    requests.watches.set(key, watch);
    watchUpdate(state, service, watch, counts);
  }
}

const isJudged = (state: State, service: Service): boolean =>
  !isJobModeOrOneOff(service) &&
  areRequestsWatched(service) &&
  hasOlderClaims(state, service) &&
  updatePolicyOf(service).onFailure !== 'continue' &&
  !isRollback(state.table, service) &&
  !updateFailures(state, service).isOfRequests &&
  updateProgressInfo(state, service, slotViewsOf(state, service)).update === 'updating';

function watchUpdate(
  state: State,
  service: Service,
  watch: UpdateTrafficWatch,
  counts: StatusCountTable,
): void {
  const stack = stackMates(state, service);
  if (hasUnrelatedStackTrouble(state, service, stack)) watch.countsFrom = state.now + SETTLE_MS;
  const serving = slotViewsOf(state, service).flatMap(({ slot }) => servingClaim(state, slot) ?? []);
  const fresh = serving.filter(({ row }) => row.group === service.generation);
  if (fresh.length === 0) return;
  const mayStart = fresh.some((claim) => mayBeStarting(state, claim));
  for (const name of new Set(stack.flatMap(({ spec }) => routesOf(spec).map((route) => route.name)))) {
    const past = state.local.requests.domains.get(name);
    const seen = watch.domains.get(name) ?? {
      before: past?.counts ?? [],
      trial: { answers: 0, errors: 0, answersOfNewTasks: 0, secondsWithErrors: 0 },
    };
    watch.domains.set(name, seen);
    const count = counts[name]?.[ALL_PATHS_KEY];
    if (!count || state.now < watch.countsFrom) continue;
    const { trial } = seen;
    addToTrial(trial, count, { fresh: fresh.length, serving: serving.length, mayStart });
    const baseline = baselineOf(seen.before);
    if (!failsMoreThanBaseline(baseline, trial)) continue;
    const why = failedTrialMessage(name, baseline, trial);
    // These failures must not excuse the next release.
    if (past && !isStateful(state, service)) past.counts = seen.before;
    writeRollout(state, service, { requests: { config: updateConfigStamp(state.table, service), why } });
    return;
  }
}

/**
 * Adds one second to a trial. Errors that cannot be blamed on the update count neither as errors nor as
 * answers.
 */
function addToTrial(
  trial: TrialCounts,
  count: StatusCounts,
  tasks: { fresh: number; serving: number; mayStart: boolean },
): void {
  const errors = count.error + (tasks.mayStart ? 0 : count.gateway);
  const answers = goodResponses(count) + errors;
  trial.answers += answers;
  trial.errors += errors;
  trial.answersOfNewTasks += (answers * tasks.fresh) / tasks.serving;
  if (errors > 0) trial.secondsWithErrors += 1;
}
