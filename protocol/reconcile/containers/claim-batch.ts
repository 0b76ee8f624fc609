/**
 * Batches containers of one service that start one after the other, so that their claims are written together
 * (rule C45).
 */

import type { ClaimWork } from '../../auction/claims/work.ts';
import { ownClaim } from '../../auction/claims/write.ts';
import type { ObservedContainer } from '../../base/engine.ts';
import { slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { msUntilNextPeriod } from '../../base/time.ts';
import type { Service } from '../../model/services/read.ts';
import { hasVolumes } from '../../model/volumes/of-slot.ts';
import { isReleased } from '../../rows/records/claim.ts';
import { entriesOf } from '../../rows/records/table.ts';
import { onContainerChanged } from './observe.ts';
import { restartPolicyOf } from './restart-policy.ts';

/** Returns true if the claim of this new container is left to `flushClaimBatch`. */
export function deferClaimToBatch(state: State, container: ObservedContainer): boolean {
  const work = state.local.work.get(container.claim);
  if (work?.container !== container.name || container.state !== 'running' || !mayWait(state, work))
    return false;
  // Write between two heartbeats, which leave on the full second. Rows in transit at that moment would make
  // digests differ and start a repair.
  const { gatherMs } = state.config.tunables;
  work.dueAt = state.now + msUntilNextPeriod(state.wall + gatherMs / 2, gatherMs);
  // The container may send DNS queries at once, so DNS has to know its address.
  state.dirty.slots.add(work.slot);
  return true;
}

/**
 * True if the only change is that a container of the batch has begun to listen. Its claim will record that
 * when the batch is written.
 */
export function staysInClaimBatch({ local }: State, container: ObservedContainer): boolean {
  const work = local.work.get(container.claim);
  const before = local.containers.get(container.name);
  const wasNotListening = before?.isNotListening === true || before?.listening?.length === 0;
  return work !== undefined && isBatched(work) && wasNotListening && container.state === 'running';
}

/**
 * True if the task replaces no other task, DNS already answers for its service, and more tasks of that
 * service are starting here.
 */
function mayWait(state: State, work: ClaimWork): boolean {
  const service = state.services.get(slotService(work.slot));
  if (!service || !isUnderWay(work) || isUrgent(state, service, work)) return false;
  const isFirstInSlot = work.startedAt === 0 && entriesOf(state.table, 'claim', work.slot).length === 1;
  if (!isFirstInSlot || !state.zone.services.get(service.id)?.tasks.length) return false;
  return [...state.local.work.values()].some(
    (other) => other !== work && isUnderWay(other) && slotService(other.slot) === service.id,
  );
}

/**
 * True if the claim must be written at once. A task that may finish would run again if the agent ended
 * meanwhile. Volume records are written with the claim, and co-located tasks wait for it.
 */
function isUrgent(state: State, service: Service, { slot }: ClaimWork): boolean {
  const mayFinish = (restartPolicyOf(service.spec)?.Condition ?? 'any') !== 'any';
  return mayFinish || hasVolumes(service) || state.groups.has(slot);
}

const isUnderWay = (work: ClaimWork): boolean => work.phase === 'starting' && !isBatched(work);

/** A starting task has a finite `dueAt` only once its container is in a batch. */
const isBatched = ({ phase, dueAt }: ClaimWork): boolean =>
  phase === 'starting' && dueAt < Number.POSITIVE_INFINITY;

/**
 * Writes the claims of all gathered containers. Called before each other engine event, or `onContainerGone`
 * would ignore their removal.
 */
export function flushClaimBatch(state: State): void {
  for (const work of state.local.work.values()) {
    const container = isBatched(work) && state.local.containers.get(work.container);
    if (container && !isReleased(ownClaim(state, work)?.body)) onContainerChanged(state, container);
  }
}

export function flushClaimBatchIfDue(state: State): void {
  for (const work of state.local.work.values())
    if (isBatched(work) && state.now >= work.dueAt) return flushClaimBatch(state);
}
