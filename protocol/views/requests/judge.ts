/** Judges the requests at this host's proxy: which domains mostly fail, and whether an update has made them fail (rules C29, E11). */

import { stackMates } from '../../auction/placement/dependency-down.ts';
import { configStamp, keepsData, updateFailures } from '../../auction/placement/rollout-rows.ts';
import { publishedClaim } from '../../auction/placement/slots.ts';
import { viewsOf } from '../../auction/placement/watch.ts';
import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { publishHost } from '../../membership/verdict/self.ts';
import { isRollback } from '../../model/services/history.ts';
import type { Service } from '../../model/services/read.ts';
import { updatePolicyOf } from '../../model/services/update-policy.ts';
import {
  baselineOf,
  failsRequests,
  isMostlyFailing,
  type RequestCount,
  type Trial,
  verdictText,
} from '../../network/domains/requests.ts';
import { routesOf } from '../../network/domains/routes.ts';
import type { RequestWatch } from '../../reconcile/containers/local.ts';
import { hasOldRows, writeUpdate } from '../../reconcile/containers/rollout.ts';
import { MAX_FAILING_DOMAINS } from '../../rows/records/host.ts';
import { ageOf, updateInfo } from '../queries/update.ts';
import { watchesRequests } from '../trial/failing-path.ts';
import { isDisturbed, isServer } from './disturbed.ts';
import { countPaths } from './path-counts.ts';
import { reviewPaths } from './path-trial.ts';

/** The counts of so many seconds with requests are kept for each domain. */
const KEPT = 300;
const FORGET_MS = 3_600_000;
/** Requests do not count for so long after a disturbance. */
const SETTLE_MS = 4_000;
/** A task without a health check may need this long until it listens. */
const START_MS = 60_000;

export function onRequests(state: State, counts: Record<string, RequestCount>): void {
  const { domains } = state.local.requests;
  if (state.commands.readOnly === null) watchUpdates(state, counts);
  countPaths(state, counts);
  for (const [name, { paths: _, ...count }] of Object.entries(counts))
    domains.set(name, { at: state.now, counts: [...(domains.get(name)?.counts ?? []), count].slice(-KEPT) });
}

/** Called once a second. */
export function reviewRequests(state: State): void {
  reviewPaths(state);
  const { requests } = state.local;
  for (const [name, { at }] of requests.domains)
    if (state.now - at > FORGET_MS) requests.domains.delete(name);
  const failing = [...requests.domains]
    .flatMap(([name, { counts }]) => (isMostlyFailing(counts, requests.failing.includes(name)) ? name : []))
    .sort()
    .slice(0, MAX_FAILING_DOMAINS);
  if (sameValue(failing, requests.failing)) return;
  requests.failing = failing;
  publishHost(state);
}

function watchUpdates(state: State, counts: Record<string, RequestCount>): void {
  const { requests } = state.local;
  const updated = [...state.services.values()].filter((service) => isJudged(state, service));
  // A database that is updated with its application is seldom the cause, and cannot go back.
  const suspects = updated.filter(
    (one) =>
      !keepsData(state, one) ||
      !updated.some((other) => other.stack === one.stack && !keepsData(state, other)),
  );
  const before = requests.watches;
  requests.watches = new Map();
  for (const service of suspects) {
    const key = `${service.id} ${service.generation} ${configStamp(state.table, service)}`;
    const watch = before.get(key) ?? { countsFrom: 0, domains: new Map() };
    requests.watches.set(key, watch);
    watchUpdate(state, service, watch, counts);
  }
}

const isJudged = (state: State, service: Service): boolean =>
  isServer(service) &&
  watchesRequests(service) &&
  hasOldRows(state, service) &&
  updatePolicyOf(service).onFailure !== 'continue' &&
  !isRollback(state.table, service) &&
  !updateFailures(state, service).isOfRequests &&
  updateInfo(state, service, viewsOf(state, service)).update === 'updating';

function watchUpdate(
  state: State,
  service: Service,
  watch: RequestWatch,
  counts: Record<string, RequestCount>,
): void {
  const stack = stackMates(state, service);
  if (isDisturbed(state, service, stack)) watch.countsFrom = state.now + SETTLE_MS;
  const serving = viewsOf(state, service).flatMap(({ slot }) => publishedClaim(state, slot) ?? []);
  const fresh = serving.filter(({ row }) => row.group === service.generation);
  if (fresh.length === 0) return;
  const mayStart = fresh.some((claim) => !claim.body.isChecked && ageOf(state, claim) < START_MS);
  for (const name of new Set(stack.flatMap(({ spec }) => routesOf(spec).map((route) => route.name)))) {
    const past = state.local.requests.domains.get(name);
    const seen = watch.domains.get(name) ?? {
      before: past?.counts ?? [],
      trial: { answers: 0, errors: 0, answersOfNewTasks: 0, secondsWithErrors: 0 },
    };
    watch.domains.set(name, seen);
    const count = counts[name];
    if (!count || state.now < watch.countsFrom) continue;
    const { trial } = seen;
    addToTrial(trial, count, { fresh: fresh.length, serving: serving.length, mayStart });
    const baseline = baselineOf(seen.before);
    if (!failsRequests(baseline, trial)) continue;
    const why = verdictText(name, baseline, trial);
    // These failures must not excuse the next release.
    if (past && !keepsData(state, service)) past.counts = seen.before;
    writeUpdate(state, service, { requests: { config: configStamp(state.table, service), why } });
    return;
  }
}

/** Adds one second to a trial. Errors that cannot be blamed on the update count neither as errors nor as answers. */
function addToTrial(
  trial: Trial,
  count: RequestCount,
  tasks: { fresh: number; serving: number; mayStart: boolean },
): void {
  const excused = tasks.mayStart ? count.gatewayRegressions : 0;
  const errors = count.regressions - excused;
  const successes = count.taskAnswers - count.taskErrors;
  const answers = successes + errors;
  trial.answers += answers;
  trial.errors += errors;
  trial.answersOfNewTasks += (answers * tasks.fresh) / tasks.serving;
  if (errors > 0) trial.secondsWithErrors += 1;
}
