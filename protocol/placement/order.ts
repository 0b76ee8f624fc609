/**
 * The start order: a service first starts once the services in its `dependsOn` run, are healthy or have
 * finished (rule C25). `standings` keeps the state of each dependency by name, and is updated when its claims
 * change. So a waiting service costs nothing in between.
 */

import type { Condition, Dependency } from '../contract/depends-on.ts';
import type { ReasonOf } from '../reasons/reason.ts';
import { ranTerm } from '../records/claim.ts';
import { entriesOf } from '../records/table.ts';
import type { Service } from '../services/read.ts';
import type { Slot } from '../slot.ts';
import { lookAgainAt, type State } from '../state.ts';
import type { Millis } from '../time.ts';

/** The conditions that a service meets now, whether any of its tasks has failed, and whether an update of it is under way. */
export type Standing = Record<Condition | 'hasFailed' | 'isUpdating', boolean>;

export interface Order {
  /** by the name of a dependency: the ids of the services that wait for it when they start */
  dependants: Map<string, Set<string>>;
  /** the state of each dependency, by name; absent if this host has never known that service */
  standings: Map<string, Standing>;
}

export const createOrder = (): Order => ({ dependants: new Map(), standings: new Map() });

/** The services of one deploy have all arrived after this time, unless some were removed. */
const ARRIVAL_MS: Millis = 60_000;

/**
 * Returns the dependency that keeps a new task of this service from starting, or null. Services of one deploy
 * may arrive one after the other, so a new service also waits for a dependency that does not exist yet.
 */
function awaitedByNew(state: State, service: Service): ReasonOf<'waits-for'> | null {
  const missing = service.dependsOn.find((one) => one.required && !state.order.standings.has(one.service));
  const leftMs = Math.min(ARRIVAL_MS, service.createdAt + ARRIVAL_MS - state.wall);
  if (!missing || leftMs <= 0) return awaitedByKnown(state, service);
  lookAgainAt(state, service.id, state.now + leftMs);
  return { ...waitFor(missing), isMissing: true };
}

/**
 * Like `awaitedByNew`, for a task that ran before its host lost power. Does not wait for services that were
 * removed since.
 */
export function awaitedByKnown({ order }: State, service: Service): ReasonOf<'waits-for'> | null {
  const unmet = service.dependsOn.find((one) => {
    const standing = order.standings.get(one.service);
    return standing && !standing[one.condition] && (one.required || !standing.hasFailed);
  });
  return unmet ? waitFor(unmet) : null;
}

const waitFor = ({ service, condition }: Dependency): ReasonOf<'waits-for'> => ({
  kind: 'waits-for',
  service,
  condition,
});

/**
 * Returns true if the task has not run before, as far as this host knows. The replacement of a lost or failed
 * task never waits. A task whose host was not heard since this agent started counts as new: both hosts have
 * probably lost power together.
 */
const isNewTask = (state: State, slot: Slot): boolean =>
  entriesOf(state.table, 'claim', slot).every(
    ({ row, body }) =>
      ranTerm(body) < 0 ||
      body.reason?.kind === 'scaled-down' ||
      (row.origin !== state.self && (state.membership.peers.get(row.origin)?.heardAt ?? null) === null),
  );

/** Returns the dependency that keeps hosts from bidding for this slot, or null. */
export const awaitedInSlot = (state: State, service: Service, slot: Slot): ReasonOf<'waits-for'> | null =>
  service.dependsOn.length > 0 && isNewTask(state, slot) ? awaitedByNew(state, service) : null;
