/** Orders the stops on a host that is drained or shuts down (rules V26, V38). */

import { type Slot, slotService, splitClaimId } from '../../base/slot.ts';
import { type State, scheduleEvaluation } from '../../base/state.ts';
import { isDrained } from '../../membership/verdict/view.ts';
import { isGlobal, isOneOff, type Service } from '../../model/services/read.ts';
import { slotVolumes } from '../../model/volumes/of-slot.ts';
import { standbyPlan } from '../../model/volumes/standbys.ts';
import type { ClaimEntry } from '../claims/order.ts';
import type { ClaimWork } from '../claims/work.ts';
import { ownClaim } from '../claims/write.ts';
import { isRunningJob } from '../slots/one-off.ts';

const LOOK_MS = 250;

export interface RunningTask {
  service: Service;
  slot: Slot;
  /** absent: the task is given up, and its container is about to end */
  work: ClaimWork | undefined;
  /** a job is stopped only for a final sync, since it would not resume where it was */
  isJob: boolean;
}

export function tasksRunningHere(state: State): RunningTask[] {
  if (state.local.engine === null) return [];
  return [...state.local.containers.values()].flatMap((container) => {
    const id = splitClaimId(container.claim);
    const service = state.services.get(slotService(id.slot));
    if (!service || container.state !== 'running') return [];
    const claim = ownClaim(state, id);
    const isJob = Boolean(
      service.schedule || isOneOff(service) || (claim && isRunningJob(service, claim.body)),
    );
    return { service, slot: id.slot, work: state.local.work.get(container.claim), isJob };
  });
}

/** Returns the services that depend on this one, also through others. */
export function dependantsOf({ order, services }: State, service: Service): Set<Service> {
  const found = new Set([service]);
  for (const { ownName } of found) {
    for (const id of order.dependants.get(ownName) ?? []) found.add(services.get(id) ?? service);
  }
  found.delete(service);
  return found;
}

/**
 * True while a task of a global service waits for this host's replicated tasks, unless one of them or a final
 * sync waits for it.
 */
export function globalTaskStopsLast(state: State, service: Service, slot: Slot): boolean {
  if (!isGlobal(service.spec)) return false;
  const others = tasksRunningHere(state).filter((one) => !one.isJob && !isGlobal(one.service.spec));
  if (others.length === 0) return false;
  if (others.some((one) => dependantsOf(state, one.service).has(service))) return false;
  return !slotVolumes(state, service, slot).some(({ name }) => standbyPlan(state, name)?.keepers.length);
}

/** True while a drained host keeps this claim of a global service. */
export function isKeptDuringDrain(state: State, service: Service, { row, body }: ClaimEntry): boolean {
  if (!isDrained(state, state.self) || body.container === null) return false;
  if (!globalTaskStopsLast(state, service, row.id)) return false;
  scheduleEvaluation(state, service.id, state.now + LOOK_MS);
  return true;
}
