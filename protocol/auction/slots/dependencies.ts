/**
 * The start order: a service first starts once the services in its `dependsOn` run, are healthy or have
 * finished (rule C25). `statuses` keeps the state of each dependency by name, and is updated when its claims
 * change. So a waiting service costs nothing in between.
 */

import type { Dependency, DependsOnCondition } from '../../base/contract/services.ts';
import type { ReasonOf } from '../../base/reasons/reason.ts';
import type { Slot } from '../../base/slot.ts';
import { type State, scheduleEvaluation } from '../../base/state.ts';
import { hlcWall, type Millis } from '../../base/time.ts';
import { clampToPast } from '../../membership/verdict/past.ts';
import { type Service, stopChangedAt } from '../../model/services/read.ts';
import { skippedDependenciesOf } from '../../model/services/skipped-dependencies.ts';
import { type ClaimBody, highestStartedTerm, isReleased } from '../../rows/records/claim.ts';
import type { Generation } from '../../rows/records/generation.ts';
import { entriesOf, entriesOfService } from '../../rows/records/table.ts';
import { rerunWaitsFor } from './repeats.ts';

/**
 * The conditions that a service meets now, whether any of its tasks has failed, whether an update of it is
 * under way, and whether it is stopped.
 */
export type DependencyStatus = Record<DependsOnCondition | 'hasFailed' | 'isUpdating' | 'isStopped', boolean>;

export interface StartOrder {
  /** by the name of a dependency: the ids of the services that wait for it when they start */
  dependants: Map<string, Set<string>>;
  /** the state of each dependency, by name; absent if this host has never known that service */
  statuses: Map<string, DependencyStatus>;
  /**
   * ids of the services whose next release may wait, each with what it waited for at the last look;
   * undefined: not looked at yet
   */
  releases: Map<string, ReasonOf<'waits-for'> | null | undefined>;
  /** by the id of a dependency: from when each of its containers without a health check counts as healthy */
  healthyAt: Map<string, ReadonlyMap<string, Millis>>;
  judging: {
    /** ids of the services that may need a judge */
    services: Set<string>;
    /** by the id of each deploy that this host judges: when it last made progress */
    progressAt: Map<string, Millis>;
    /** those of `services` that this host has seen serving */
    served: Set<string>;
    nextAt: Millis;
    /** a look was wanted before `nextAt` */
    isPutOff?: boolean;
  };
}

export const createStartOrder = (): StartOrder => ({
  dependants: new Map(),
  statuses: new Map(),
  releases: new Map(),
  healthyAt: new Map(),
  judging: { services: new Set(), progressAt: new Map(), served: new Set(), nextAt: 0 },
});

/** The services of one deploy have all arrived after this time, unless some were removed. */
const ARRIVAL_MS: Millis = 60_000;

const skips = (state: State, { id }: Service, { service }: Dependency): boolean =>
  skippedDependenciesOf(state, id).includes(service);

/**
 * Returns the dependency that keeps a new task of this service from starting, or null. Services of one deploy
 * may arrive one after the other, so a new service also waits for a dependency that does not exist yet.
 */
function awaitedByNew(state: State, service: Service): ReasonOf<'waits-for'> | null {
  // The former release of a dependency may meet its condition, but the first tasks need the new one
  // (rule C27).
  const [first] = service.next && !service.next.spec ? service.next.awaits : [];
  const seen = state.order.releases.get(service.id);
  if (first && seen !== null && !hasWantedTaskRun(state, service, service.generation, true))
    return seen ?? waitsForReason(first);
  const missing = service.dependsOn.find(
    (one) => one.required && !state.order.statuses.has(one.service) && !skips(state, service, one),
  );
  const leftMs = Math.min(ARRIVAL_MS, clampToPast(state, service.createdAt) + ARRIVAL_MS - state.wall);
  if (!missing || leftMs <= 0) return awaitedKnownDependency(state, service);
  scheduleEvaluation(state, service.id, state.now + leftMs);
  return { ...waitsForReason(missing), isMissing: true };
}

/**
 * Like `awaitedByNew`, for a task that ran before its host lost power. Does not wait for services that were
 * removed or stopped since.
 */
export function awaitedKnownDependency(state: State, service: Service): ReasonOf<'waits-for'> | null {
  // Do not wait: the dependencies are being updated to a release that these tasks do not belong to
  // (rule C27).
  if (service.next?.spec) return null;
  const unmet = service.dependsOn.find((one) => {
    const status = state.order.statuses.get(one.service);
    if (!status || status[one.condition] || (!one.required && status.hasFailed)) return false;
    if (status.isStopped && (skips(state, service, one) || hasWantedTaskRun(state, service))) return false;
    // A version that has run before does not wait for a job that runs again, or that fails in a later
    // release.
    if (one.condition !== 'service_completed_successfully') return true;
    if (service.isRollback || service.back) return false;
    return !hasWantedTaskRun(state, service, service.generation, true);
  });
  return unmet ? waitsForReason(unmet) : null;
}

/**
 * Returns true if a task of the service has run and is still wanted. `generation`: only tasks of that one
 * count. `orStopped`: stopped ones count too.
 */
export const hasWantedTaskRun = (
  { table }: State,
  service: Service,
  generation?: Generation,
  orStopped = false,
): boolean =>
  entriesOfService(table, service.id).some(
    ({ row, body }) =>
      row.kind === 'claim' &&
      (generation === undefined || row.group === generation || service.alike.includes(row.group)) &&
      (!countsAsNeverRun(body as ClaimBody) || (orStopped && isOfStoppedRun(body as ClaimBody))),
  );

const isOfStoppedRun = (body: ClaimBody): boolean =>
  highestStartedTerm(body) >= 0 && body.reason?.kind === 'stopped';

export const countsAsNeverRun = (body: ClaimBody): boolean =>
  highestStartedTerm(body) < 0 || ['scaled-down', 'stopped', 'run-over'].includes(body.reason?.kind ?? '');

export const waitsForReason = ({
  service,
  condition,
}: Pick<Dependency, 'service' | 'condition'>): ReasonOf<'waits-for'> => ({
  kind: 'waits-for',
  service,
  condition,
});

/**
 * Returns true if the task has not run before, as far as this host knows. The replacement of a lost or failed
 * task never waits. A task whose host was not heard since this agent started counts as new: both hosts have
 * probably lost power together. So does a job's next version if the last one finished before the service was
 * stopped or started.
 */
const isNewTask = (state: State, service: Service, slot: Slot): boolean =>
  entriesOf(state.table, 'claim', slot).every(
    ({ row, body }) =>
      countsAsNeverRun(body) ||
      ((body.finished || isReleased(body)) &&
        row.group !== service.generation &&
        hlcWall(row.hlc) < stopChangedAt(state.table, service.id)) ||
      (row.origin !== state.self && (state.membership.peers.get(row.origin)?.heardAt ?? null) === null),
  );

/** Returns the dependency that keeps hosts from bidding for this slot, or null. */
export function awaitedDependencyOfSlot(
  state: State,
  service: Service,
  slot: Slot,
): ReasonOf<'waits-for'> | null {
  if (service.dependsOn.length === 0) return null;
  const awaited = rerunWaitsFor(state, service, slot);
  if (awaited) return waitsForReason(awaited);
  return isNewTask(state, service, slot) ? awaitedByNew(state, service) : null;
}
