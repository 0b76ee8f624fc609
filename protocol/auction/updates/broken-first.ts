/**
 * Says which dependencies an update waits for (rules C26, C27). A broken member of a cluster does not wait
 * for members whose own update waits for its repair (rule C81).
 */

import { slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import type { Service } from '../../model/services/read.ts';
import type { NextRelease } from '../../model/services/releases/next.ts';
import { servingClaim } from '../slots/slots.ts';
import { type UnmetDependency, unmetDependency } from '../start-order/awaited.ts';
import { updatingDependency } from '../start-order/dependency-status.ts';
import { otherClusterMembers } from './cluster.ts';
import { budgetBlockers } from './disruption-budget.ts';
import { slotViewsOf } from './watch.ts';

/** Like `unmetDependency`, without the members that wait for this service. */
export function blockingRelease(state: State, service: Service, next: NextRelease): UnmetDependency | null {
  return unmetDependency(state, next, membersWaitingFor(state, service));
}

/** Like `updatingDependency`, without the members that wait for this service. */
export function blockingUpdate(state: State, service: Service): string | null {
  return (
    updatingDependency(state, service) &&
    updatingDependency(state, service, membersWaitingFor(state, service))
  );
}

/**
 * Returns the names of the members that this service's broken tasks hold back, also through other members.
 */
function membersWaitingFor(state: State, service: Service): Set<string> {
  if (service.slots.every((slot) => servingClaim(state, slot))) return new Set();
  const others = otherClusterMembers(state, service);
  const names = new Set<string>();
  function isWaiting(member: Service): boolean {
    const { next } = member;
    if (next?.spec)
      return unmetDependency(state, next) !== null && unmetDependency(state, next, names) === null;
    const awaited = budgetBlockers(state, member, slotViewsOf(state, member));
    // A new version does not bring a lost host back.
    return awaited.some(({ slot, isHostLost }) => slotService(slot) === service.id && !isHostLost);
  }
  for (;;) {
    const found = others.filter((member) => !names.has(member.ownName) && isWaiting(member));
    if (found.length === 0) return names;
    for (const { ownName } of found) names.add(ownName);
  }
}
