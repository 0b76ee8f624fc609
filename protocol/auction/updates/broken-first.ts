/**
 * Says which dependencies an update waits for (rules C26, C27). A broken member of a cluster does not wait for members
 * whose own update waits for its repair (rule C81).
 */

import { slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import type { NextRelease } from '../../model/services/next-release.ts';
import type { Service } from '../../model/services/read.ts';
import { publishedClaim } from '../slots/slots.ts';
import { type Unmet, unmetOf } from '../start-order/awaited.ts';
import { updatedBefore } from '../start-order/dependency-status.ts';
import { otherMembers } from './cluster.ts';
import { awaitedByUpdate } from './disruption-budget.ts';
import { viewsOf } from './watch.ts';

/** Like `unmetOf`, without the members that wait for this service. */
export function awaitedRelease(state: State, service: Service, next: NextRelease): Unmet | null {
  return unmetOf(state, next, membersWaitingFor(state, service));
}

/** Like `updatedBefore`, without the members that wait for this service. */
export function awaitedUpdate(state: State, service: Service): string | null {
  return updatedBefore(state, service) && updatedBefore(state, service, membersWaitingFor(state, service));
}

/** Returns the names of the members that this service's broken tasks hold back, also through other members. */
function membersWaitingFor(state: State, service: Service): Set<string> {
  if (service.slots.every((slot) => publishedClaim(state, slot))) return new Set();
  const others = otherMembers(state, service);
  const names = new Set<string>();
  function isWaiting(member: Service): boolean {
    const { next } = member;
    if (next?.spec) return unmetOf(state, next) !== null && unmetOf(state, next, names) === null;
    const awaited = awaitedByUpdate(state, member, viewsOf(state, member));
    // A new version does not bring a lost host back.
    return awaited.some(({ slot, isHostLost }) => slotService(slot) === service.id && !isHostLost);
  }
  for (;;) {
    const found = others.filter((member) => !names.has(member.ownName) && isWaiting(member));
    if (found.length === 0) return names;
    for (const { ownName } of found) names.add(ownName);
  }
}
