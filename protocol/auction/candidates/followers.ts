/** Tells which version of the co-located tasks a leader's host has to suit (rule C71). */

import { type Slot, slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { liveHosts } from '../../membership/verdict/view.ts';
import { isOneOff, isStopped, placementDemandsOf, type Service } from '../../model/services/read.ts';
import { isHealthy } from '../../rows/records/claim.ts';
import { staticHostFacts } from '../filters/feasible.ts';
import type { TaskRequest } from '../filters/filter.ts';
import { whyInfeasible } from '../filters/index.ts';
import { servingClaim, viewSlot } from '../slots/slots.ts';

/** A follower whose release waits for that of its leader needs a host that suits the new version. */
export function followerBeside(state: State, leader: Service, slot: Slot): Service | undefined {
  const follower = state.services.get(slotService(slot));
  const spec = leader.next?.spec ? undefined : follower?.next?.spec;
  if (!follower || !spec) return follower;
  return { ...follower, ...placementDemandsOf(state.table, follower.id, spec), spec };
}

export function isMeantToRun(state: State, item: TaskRequest): boolean {
  const service = state.services.get(item.service);
  if (!service || isStopped(service) || isOneOff(service)) return false;
  return !viewSlot(state, service, item.slot).holder?.body.finished;
}

/** True if an update would part a group that serves, since no host can ever run all its new tasks. */
export function wouldPartGroup(state: State, service: Service, item: TaskRequest): boolean {
  const serving = (item.required ?? []).filter(({ slot }) => servingClaim(state, slot));
  return (
    serving.length > 0 &&
    viewSlot(state, service, item.slot).older.some(({ body }) => isHealthy(body)) &&
    liveHosts(state).every((host) => whyInfeasible(staticHostFacts(state, host), [item, ...serving]) !== null)
  );
}
