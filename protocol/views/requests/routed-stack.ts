/** Finds the stack behind a path, and the release that is to blame if the path begins to fail (rule C59). */

import { isStateful } from '../../auction/slots/rollout-rows.ts';
import { servingClaim } from '../../auction/slots/slots.ts';
import {
  exitsOnPurpose,
  isDependencyDown,
  stackMates,
  withDependencies,
} from '../../auction/start-order/dependency-down.ts';
import { slotViewsOf } from '../../auction/updates/watch.ts';
import type { State } from '../../base/state.ts';
import { isJobModeOrOneOff, isStopped, latestReleaseId, type Service } from '../../model/services/read.ts';
import type { StatusCounts } from '../../network/domains/answers.ts';
import { maskUrlPathIds } from '../../network/domains/paths.ts';
import { domainsOf } from '../../network/domains/routes.ts';
import { MAX_ALARM_BYSTANDERS } from '../../rows/records/host.ts';
import { isServiceStarting } from '../problems/domain-fault.ts';
import { unlistenedRoutePorts } from '../queries/closed-ports.ts';
import { claimAgeMs, updateProgressInfo } from '../queries/update.ts';
import { areRequestsWatched, latestStackReleaseId, recentlyFailedPaths } from '../trial/failing-path.ts';
import { trialEndOf } from '../trial/period.ts';
import { hasUnrelatedStackTrouble, mayBeStarting, restartsOnAnyExit } from './disturbed.ts';

export interface RoutedStack {
  stack: Service[];
  release: string;
  /** the ids of the services that this release has not changed, and that requests do not seem to need */
  bystanders: string[];
  /** true while old tasks still serve, a service has no task that does, or a domain has the wrong port */
  isChanging: boolean;
  /** false while the release waits for its first task */
  hasBegun: boolean;
  /** Leaves out the failures that the start of a task explains. */
  excuse(answers: StatusCounts): StatusCounts;
  /** the service that gets the warnings about this release, while it is on trial */
  changed: Service | undefined;
  /** true while requests may fail for another reason than the release */
  isDisturbed: boolean;
  /** undefined if no release of the stack is on trial */
  suspect: Service | undefined;
}

export interface RoutedStackLookup {
  ofPath(place: { domain: string; path: string }): RoutedStack | undefined;
  ofDomain(domain: string): RoutedStack[];
}

/** A request that has hung is logged only when its visitor gives up, so failures outlast their cause. */
const SETTLE_MS = 10_000;
/** The proxy holds a request for a closed port this long before it fails. */
const HELD_MS = 15_000;

/** Looks at each service that has a domain. */
export function surveyRoutedStacks(state: State): RoutedStackLookup {
  const domains = new Map(domainsOf(state).map(({ name, routes }) => [name, routes]));
  const entries = new Set([...domains.values()].flat().map(({ service }) => service));
  const applications = new Map([...entries].map((entry) => [entry, applicationOf(state, entry)]));
  const { disturbedAt, changedAt } = state.local.requests;
  for (const [id, at] of disturbedAt) if (state.now - at >= SETTLE_MS) disturbedAt.delete(id);
  // The next review still gets requests from the time of the change.
  for (const [id, at] of changedAt) if (state.now > at) changedAt.delete(id);
  return {
    ofPath({ domain, path }) {
      const folder = `${path.slice(path.indexOf('/'))}/`;
      const route = domains.get(domain)?.find((one) => folder.startsWith(`${maskUrlPathIds(one.path)}/`));
      return route && applications.get(route.service);
    },
    ofDomain: (domain) =>
      domains.get(domain)?.flatMap(({ service }) => applications.get(service) ?? []) ?? [],
  };
}

const servingOf = (state: State, { slots }: Service) =>
  slots.flatMap((slot) => servingClaim(state, slot) ?? []);

/**
 * A broken worker must not hide failing requests, so a service that they do not need counts only while it
 * starts.
 */
function isChanging(state: State, service: Service, isNeeded: boolean): boolean {
  const views = slotViewsOf(state, service);
  const serving = servingOf(state, service);
  if (restartsOnAnyExit(service) && !views.every(exitsOnPurpose) && serving.length === 0)
    return !isStopped(service) && (isNeeded || isServiceStarting(state, service));
  const hasOldTasks = service.next?.spec || serving.some(({ row }) => row.group !== service.generation);
  return Boolean(hasOldTasks) && updateProgressInfo(state, service, views).update === 'updating';
}

function excuseOf(state: State, services: readonly Service[]): RoutedStack['excuse'] {
  const tasks = services.flatMap((one) => servingOf(state, one)).filter(({ body }) => !body.lastExit);
  const isOpening = ({ body }: (typeof tasks)[number]) => body.isNotListening && !body.isChecked;
  if (tasks.some((task) => mayBeStarting(state, task) || isOpening(task)))
    return (answers) => ({ ...answers, none: 0, gateway: 0 });
  const isYoung = tasks.some((task) => claimAgeMs(state, task) < SETTLE_MS);
  return (answers) => (isYoung ? { ...answers, none: 0 } : answers);
}

function applicationOf(state: State, entry: Service): RoutedStack {
  const { disturbedAt, changedAt, failing } = state.local.requests;
  const stack = stackMates(state, entry);
  const behind = withDependencies(entry, stack);
  // The update has a watch of its own, and the old tasks may be the ones that fail.
  const isUpdating = stack.some((one) => updateProgressInfo(state, one).update !== null);
  const lacksService = isStopped(entry) || [...behind].some((one) => isDependencyDown(state, one));
  if (isUpdating || lacksService || hasUnrelatedStackTrouble(state, entry, stack))
    disturbedAt.set(entry.id, state.now);
  const release = latestStackReleaseId(stack);
  const changed = stack.filter((one) => latestReleaseId(one) === release);
  const isNeeded = (one: Service): boolean => behind.has(one) || isStateful(state, one);
  const mayMend = (one: Service): boolean =>
    changed.includes(one) || isNeeded(one) || !restartsOnAnyExit(one);
  const isBystander = ({ id }: Service): boolean => failing.some((alarm) => alarm.bystanders?.includes(id));
  const involved = stack.filter((one) => !isJobModeOrOneOff(one) && !one.schedule && !isBystander(one));
  if (isStopped(entry) || involved.some((one) => isChanging(state, one, isNeeded(one))))
    changedAt.set(entry.id, state.now);
  // A wrong port is a problem of its own. Its fix makes no version, so an alarm would outlast it.
  if (unlistenedRoutePorts(state, entry).some(({ listensElsewhere }) => listensElsewhere))
    changedAt.set(entry.id, state.now + HELD_MS);
  const ifWatched = (one: Service | undefined) =>
    one && areRequestsWatched(one) && areRequestsWatched(entry) ? one : undefined;
  return {
    stack,
    release,
    bystanders: stack.flatMap((one) => (mayMend(one) ? [] : one.id)).slice(0, MAX_ALARM_BYSTANDERS),
    isChanging: changedAt.has(entry.id),
    hasBegun: changed.some(
      (one) =>
        !isJobModeOrOneOff(one) &&
        !one.next?.spec &&
        servingOf(state, one).some(({ row }) => row.group === one.generation),
    ),
    excuse: excuseOf(state, involved),
    isDisturbed: disturbedAt.has(entry.id),
    changed: ifWatched(suspectOf(state, changed, behind)),
    suspect: ifWatched(suspectOf(state, stack, behind)),
  };
}

/** A proxy cannot see which service has failed a request, so it chooses the likeliest of those on trial. */
function suspectOf(state: State, stack: readonly Service[], behind: Set<Service>): Service | undefined {
  const blamed = stack.find((one) => recentlyFailedPaths(state, one).length > 0);
  if (blamed) return blamed;
  const rankOf = (one: Service): string => {
    const isUpdated = one.releases.some(({ number }) => number > 1);
    const runsOn =
      !isJobModeOrOneOff(one) && !slotViewsOf(state, one).some(({ holder }) => holder?.body.finished);
    const signs = [isUpdated, runsOn, !isStateful(state, one), behind.has(one)];
    return `${signs.map(Number).join('')} ${latestReleaseId(one)}`;
  };
  const onTrial = stack.filter((one) => trialEndOf(state, one) !== undefined);
  return onTrial.sort((a, b) => (rankOf(a) < rankOf(b) ? 1 : -1))[0];
}
