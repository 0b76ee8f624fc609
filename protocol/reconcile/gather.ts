/** Gathers containers of one service that start one after the other, so that their claims are written together (rule C45). */

import type { Work } from '../claims/work.ts';
import { ownClaim } from '../claims/write.ts';
import type { ObservedContainer } from '../engine.ts';
import { RUN } from '../records/claim.ts';
import { entriesOf } from '../records/table.ts';
import { slotService } from '../slot.ts';
import type { State } from '../state.ts';
import { untilRoundMs } from '../time.ts';
import { onContainer } from './observe.ts';

/** Returns true if the claim of this new container is left to `writeGathered`. */
export function gather(state: State, container: ObservedContainer): boolean {
  const work = state.local.work.get(container.claim);
  if (work?.container !== container.name || container.state !== 'running' || !mayWait(state, work))
    return false;
  // Heartbeats leave on the full second. If rows were under way at that moment, digests would differ and start a repair.
  const { gatherMs } = state.config.tunables;
  work.dueAt = state.now + untilRoundMs(state.wall + gatherMs / 2, gatherMs);
  // The container may ask for names at once, so DNS has to know its address.
  state.dirty.slots.add(work.slot);
  return true;
}

/** True if nobody waits for this very task: it replaces none, its service has answers already, and more of its tasks start here. */
function mayWait(state: State, work: Work): boolean {
  const service = slotService(work.slot);
  const isFirstInSlot = work.startedAt === 0 && entriesOf(state.table, 'claim', work.slot).length === 1;
  if (!isUnderWay(work) || !isFirstInSlot || !state.zone.services.get(service)?.tasks.length) return false;
  return [...state.local.work.values()].some(
    (other) => other !== work && isUnderWay(other) && slotService(other.slot) === service,
  );
}

const isUnderWay = (work: Work): boolean => work.phase === 'starting' && !isGathered(work);

const isGathered = ({ phase, dueAt }: Work): boolean =>
  phase === 'starting' && dueAt < Number.POSITIVE_INFINITY;

/** Writes the claims of all gathered containers. Called before any other event of the engine, which thus finds them written. */
export function writeGathered(state: State): void {
  for (const work of state.local.work.values()) {
    const container = isGathered(work) && state.local.containers.get(work.container);
    if (container && ownClaim(state, work)?.body.run !== RUN.released) onContainer(state, container);
  }
}

export function writeGatheredIfDue(state: State): void {
  for (const work of state.local.work.values())
    if (isGathered(work) && state.now >= work.dueAt) return writeGathered(state);
}
