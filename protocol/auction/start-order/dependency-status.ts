/**
 * Tracks the state of the services named in `depends_on`, and wakes the services that wait for them (rule
 * C25).
 */

import type { Dependency } from '../../base/contract/services.ts';
import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { hlcOfStamp, isFromSameCommand } from '../../base/time.ts';
import { sameValue } from '../../base/wire/same.ts';
import { isHostRecordOutdated } from '../../membership/verdict/verdict.ts';
import { hostBody } from '../../membership/verdict/view.ts';
import { isSameAutoUpdate } from '../../model/services/auto-release.ts';
import { containerJoins } from '../../model/services/options/joins.ts';
import { isStopped, type Service, serviceIdOf } from '../../model/services/read.ts';
import { hasWon, isHealthy } from '../../rows/records/claim.ts';
import { entriesOf } from '../../rows/records/table.ts';
import type { ClaimEntry } from '../claims/order.ts';
import { claimStatus } from '../claims/status.ts';
import type { DependencyStatus } from '../slots/dependencies.ts';
import { wantedVersionClaims } from '../slots/rollout-rows.ts';
import { desiredSlots, servingClaim, specifiedSlots, viewSlot } from '../slots/slots.ts';
import { isProvenHealthy, scheduleAssumedHealth } from './unchecked.ts';

/**
 * Stores a newly read service, and records its dependencies. Without that record it would wait for them for
 * ever.
 */
export function storeServiceWithDependencies(state: State, service: Service): void {
  const before = state.services.get(service.id);
  state.services.set(service.id, service);
  noteDependencies(state, before, service);
  if (service.next) state.order.releases.set(service.id, undefined);
  if (state.identity.role === 'operator') state.order.judging.services.add(service.id);
}

/** Records the service's `depends_on` targets. `after` is undefined if the service was removed. */
export function noteDependencies(
  state: State,
  before: Service | undefined,
  after: Service | undefined,
): void {
  const { dependants, healthyAt } = state.order;
  if (before && !after) healthyAt.delete(before.id);
  if (!sameValue(before?.dependsOn, after?.dependsOn)) {
    const [former, present] = [before, after].map((one) =>
      (one?.dependsOn ?? []).map(({ service }) => service),
    );
    for (const name of former ?? []) dependants.get(name)?.delete(before?.id ?? '');
    for (const name of present ?? [])
      dependants.set(name, (dependants.get(name) ?? new Set()).add(after?.id ?? ''));
    for (const name of new Set([...(former ?? []), ...(present ?? [])])) refreshDependencyStatus(state, name);
  }
  const name = (after ?? before)?.ownName;
  if (name !== undefined && before?.ownName !== after?.ownName) refreshDependencyStatus(state, name);
}

/** A removed service counts as meeting every condition, so that no service waits for it. */
const REMOVED: DependencyStatus = {
  service_started: true,
  service_healthy: true,
  service_completed_successfully: true,
  hasFailed: false,
  isUpdating: false,
  isStopped: false,
};

const asksHealth = (asked: readonly Dependency[]): boolean =>
  asked.some(({ condition }) => condition === 'service_healthy');

/**
 * Recomputes which conditions the named service meets. If they have changed, the services that wait for it
 * are evaluated.
 */
export function refreshDependencyStatus(state: State, name: string): void {
  const { dependants, statuses } = state.order;
  const waiting = dependants.get(name);
  if (!waiting || waiting.size === 0) {
    dependants.delete(name);
    statuses.delete(name);
    return;
  }
  const service = state.services.get(serviceIdOf(state.table, name) ?? '');
  const former = statuses.get(name);
  const asked = [...waiting]
    .flatMap((id) => state.services.get(id)?.dependsOn ?? [])
    .filter((one) => one.service === name);
  if (asksHealth(asked)) scheduleAssumedHealth(state, name);
  const status = service ? statusOf(state, service, asked) : former && REMOVED;
  if (!status || sameValue(former, status)) return;
  statuses.set(name, status);
  for (const id of waiting) {
    state.atRest.delete(id);
    state.dirty.services.add(id);
  }
}

/**
 * Returns the conditions that a service meets. One running or healthy task is enough: DNS answers with it,
 * and another task may lack a host for long. A job is complete when all its tasks are. A service without
 * tasks, as when scaled to 0, meets every condition; a stopped one does not. `asked`: the dependencies on
 * this service. Fields that need a pass over all tasks stay false unless a dependency asks for them.
 */
function statusOf(state: State, service: Service, asked: readonly Dependency[]): DependencyStatus {
  // No service waits for the runs of a scheduled job (rule J8).
  const slots = service.schedule ? [] : specifiedSlots(state, service);
  const areHealthy =
    slots.length === 0 ||
    slots.some((slot) => {
      const claim = servingClaim(state, slot);
      return (
        claim !== undefined &&
        isOfPresentStart(state, claim) &&
        (!asksHealth(asked) || isProvenHealthy(state, claim))
      );
    });
  return {
    service_started: areHealthy || slots.some((slot) => hasStarted(state, slot)),
    service_healthy: areHealthy,
    service_completed_successfully:
      asked.some(({ condition }) => condition === 'service_completed_successfully') &&
      slots.every((slot) => hasEnded(state, service, slot)),
    hasFailed:
      asked.some(({ required }) => !required) && slots.some((slot) => hasFailed(state, service, slot)),
    isUpdating: asked.some(({ restart }) => restart) && isUpdating(state, service),
    isStopped: isStopped(service),
  };
}

/**
 * Returns false if the claim may date from before its host's restart. After a power cut, a host's heartbeats
 * arrive a moment before its new record and claims. Until then its claims may describe containers that are
 * gone.
 */
function isOfPresentStart(state: State, { row: { origin } }: ClaimEntry): boolean {
  const [body, peer] = [hostBody(state, origin), state.membership.peers.get(origin)];
  return !body || !peer || !isHostRecordOutdated(body, peer);
}

const hasEnded = (state: State, service: Service, slot: Slot): boolean =>
  wantedVersionClaims(state, service, slot).some(({ body }) => body.finished && body.exitCode === 0);

const hasFailed = (state: State, service: Service, slot: Slot): boolean =>
  wantedVersionClaims(state, service, slot).some(
    ({ body }) => body.lastFailure !== undefined || (body.finished && body.exitCode !== 0),
  );

const isUpdating = (state: State, service: Service): boolean =>
  !service.schedule &&
  desiredSlots(state, service).some((slot) => {
    const { older, holder } = viewSlot(state, service, slot);
    return older.length > 0 || (holder !== undefined && !isHealthy(holder.body));
  });

/**
 * Returns the dependency whose update must finish first: it has `restart: true`, and one command has updated
 * both services (rule C26). Null: there is none, or its update is complete.
 */
export function updatingDependency(
  state: State,
  { dependsOn, generation, spec, auto }: Service,
  skipped?: ReadonlySet<string>,
): string | null {
  const own = auto?.stamp === hlcOfStamp(generation) ? auto : undefined;
  for (const { service, restart } of dependsOn) {
    if (skipped?.has(service)) continue;
    // Requests go to the other service's new container at once, and nothing would listen in its network
    // (rule C40).
    if (containerJoins(spec).some((join) => join.part === 'network' && join.service === service)) continue;
    const other = restart && state.services.get(serviceIdOf(state.table, service) ?? '');
    if (!other || !(isFromSameCommand(generation, other.generation) || isSameAutoUpdate(own, other.auto)))
      continue;
    if (isUpdating(state, other)) return service;
  }
  return null;
}

/** Returns true if a container of the slot runs, or ran to its end. */
const hasStarted = (state: State, slot: Slot): boolean =>
  entriesOf(state.table, 'claim', slot).some(
    (entry) =>
      entry.body.finished ||
      (hasWon(entry.body) &&
        entry.body.container !== null &&
        claimStatus(state, entry).counts &&
        isOfPresentStart(state, entry)),
  );
