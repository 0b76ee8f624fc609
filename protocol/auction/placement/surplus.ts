/** Decides which surplus replicas keep serving after a service was scaled down (rule C85). */

import { type Slot, slotIndex, slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { lacksAgentOrEngine } from '../../membership/verdict/endpoints.ts';
import { clampToPast } from '../../membership/verdict/past.ts';
import { isShuttingDown } from '../../membership/verdict/shutdown.ts';
import { hostState, isDrained } from '../../membership/verdict/view.ts';
import { changeAllowsDowntime } from '../../model/services/downtime.ts';
import { containerJoins } from '../../model/services/options/joins.ts';
import { isGlobal, isStopped, type Service } from '../../model/services/read.ts';
import { usesHostNetOrDevice } from '../../model/volumes/replacement.ts';
import { entriesOfService } from '../../rows/records/table.ts';
import { candidatesOf, placementRequest } from '../candidates/candidates.ts';
import type { ClaimEntry } from '../claims/order.ts';
import type { Candidate } from '../filters/filter.ts';
import { filterRefusal } from '../filters/index.ts';
import { awaitedDependencyOfSlot } from '../slots/dependencies.ts';
import { takesNoRequests } from '../slots/no-requests.ts';
import { isSlotSpecified, servingClaim, viewSlot } from '../slots/slots.ts';
import { disruptionBudget, hasDisruptionBudget } from '../updates/disruption-budget.ts';

/** Returns at most one serving surplus replica for each remaining one that is not ready. */
export function keptSurplusReplicas(state: State, service: Service): ClaimEntry[] {
  if (isGlobal(service.spec) || isStopped(service) || service.slots.length === 0) return [];
  const surplus = servingSurplus(state, service);
  if (surplus.length === 0 || !hasDisruptionBudget(service) || changeAllowsDowntime(state, service))
    return [];
  // A surplus sidecar belongs to no group, so the container that it has joined may end at any time.
  if (containerJoins(service.spec).length > 0) return [];
  const unready = unreadySlots(state, service, surplus);
  if (unready.length === 0) return [];
  const obstacle = findObstacle(state, service, unready, surplus);
  return surplus.filter((claim) => claim !== obstacle).slice(0, unready.length);
}

/** Lists the surplus replicas that serve on hosts where they can stay, lowest number first. */
function servingSurplus(state: State, service: Service): ClaimEntry[] {
  const slots = entriesOfService(state.table, service.id)
    .filter(({ row }) => row.kind === 'claim' && !isSlotSpecified(state, service, row.id))
    .map(({ row }) => row.id);
  return [...new Set(slots)]
    .sort((a, b) => Number(slotIndex(a)) - Number(slotIndex(b)))
    .flatMap((slot) => servingClaim(state, slot) ?? [])
    .filter(({ row, body }) => !body.isJob && hostState(state, row.origin) !== 'suspect')
    .filter(
      ({ row }) => ![isDrained, isShuttingDown, lacksAgentOrEngine].some((is) => is(state, row.origin)),
    );
}

function unreadySlots(state: State, service: Service, surplus: readonly ClaimEntry[]): Slot[] {
  const { serving, disruptions } = disruptionBudget(state, service);
  const bySlot = new Map(disruptions.map((one) => [one.slot, one]));
  const isAnyListening = surplus.some(({ body }) => !body.isNotListening);
  return service.slots.filter((slot) => {
    const disruption = bySlot.get(slot);
    if (disruption) return !disruption.isHostLost || !takesNoRequests(state, service, slot);
    if (!serving.has(slot)) {
      const held = viewSlot(state, service, slot).holder?.body;
      return !held?.finished || held.exitCode !== 0;
    }
    const { row, body } = servingClaim(state, slot)!;
    if (hostState(state, row.origin) === 'suspect') return true;
    // A new version may never use the port, so this wait has a limit (rule C32).
    const isNew = state.wall < clampToPast(state, body.since) + state.config.tunables.startDeadlineMs;
    return isAnyListening && body.isNotListening && isNew;
  });
}

/**
 * Returns a surplus replica that has a port, device or room without which the remaining ones cannot start.
 */
function findObstacle(
  state: State,
  service: Service,
  unready: readonly Slot[],
  surplus: readonly ClaimEntry[],
): ClaimEntry | undefined {
  const views = unready.map((slot) => viewSlot(state, service, slot));
  const neighbour = surplus.find(({ row }) => views.some(({ holder }) => holder?.row.origin === row.origin));
  if (neighbour && usesHostNetOrDevice(service)) return neighbour;
  const open = views.filter((view) => view.open).map(({ slot }) => slot);
  // The capacity may be needed by a service that the unready replicas wait for, directly or through others.
  if (unready.some((slot) => awaitedDependencyOfSlot(state, service, slot)))
    open.push(...state.openSlots.keys());
  if (open.length === 0) return undefined;
  const hosts = candidatesOf(state);
  const freed = candidatesOf(state, (claim) => surplus.includes(claim));
  for (const slot of open) {
    const item = placementRequest(state, state.services.get(slotService(slot)) ?? service, slot);
    const isAble = (host: Candidate): boolean => filterRefusal(host, item, 'pause') === null;
    if (hosts.some(isAble)) continue;
    const able = freed.filter(isAble).map(({ host }) => host);
    const obstacle = surplus.findLast(({ row }) => able.includes(row.origin));
    if (obstacle) return obstacle;
  }
  return undefined;
}
