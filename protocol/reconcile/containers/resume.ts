/** Starts the stopped container of a task again, or says that the task has got a new one (rule C70). */

import type { ClaimEntry } from '../../auction/claims/order.ts';
import { type ClaimWork, setClaimWorkPhase } from '../../auction/claims/work.ts';
import { ownClaim, updateClaim } from '../../auction/claims/write.ts';
import { newContainerName } from '../../auction/placement/bid.ts';
import { stoppedContainerClaim } from '../../auction/slots/stopped-container.ts';
import { taskEventFields } from '../../auction/slots/task-name.ts';
import type { ObservedContainer } from '../../base/engine.ts';
import type { State } from '../../base/state.ts';
import { emitEvent } from '../../membership/verdict/mesh-event.ts';
import type { Service } from '../../model/services/read.ts';
import { CLAIM_PHASE, CLAIM_WITHOUT_CONTAINER, type ClaimBody, hasWon } from '../../rows/records/claim.ts';
import { isRetiredVolume } from './record-anonymous.ts';
import { containersSetAside } from './revival.ts';

/** Returns the container that this task is to start again. It may still be stopping. */
export function containerToResume(state: State, work: ClaimWork): ObservedContainer | undefined {
  const { containers } = state.local;
  const kept = containers.get(ownClaim(state, work)?.body.kept?.container ?? '');
  if (!kept || kept.name === work.unfit) return undefined;
  if (kept.unnamed?.some(({ volume }) => isRetiredVolume(state, volume))) return undefined;
  // A container that shares its network would stay in the old one, and only a new name makes it join again
  // (rule C40).
  const isJoined = [...containers.values()].some(
    (other) => other.state === 'running' && other.joined?.split(' ').includes(kept.name),
  );
  return isJoined ? undefined : kept;
}

/**
 * Removes the container from its claim, and has the task start again at once. That does not count as a
 * failure.
 */
export function restartWithoutFailure(
  state: State,
  service: Service,
  work: ClaimWork,
  entry: ClaimEntry,
  news: Pick<ClaimBody, 'reason' | 'kept' | 'setAside'> = {},
): void {
  work.container = newContainerName(state, service, work.slot);
  work.address = undefined;
  work.resumes = undefined;
  // A planned stop ends whatever an earlier crash has begun.
  if (news.kept) work.revival = undefined;
  setClaimWorkPhase(work, 'waiting', state.now);
  updateClaim(state, entry, {
    ...CLAIM_WITHOUT_CONTAINER,
    run: CLAIM_PHASE.started,
    reason: undefined,
    ...news,
  });
}

/** True if the engine only repeats how the container had ended before this start. */
export const isStaleExitReport = ({ resumes }: ClaimWork, { state, endedAt }: ObservedContainer): boolean =>
  resumes !== undefined && state === 'exited' && endedAt === resumes.endedAt;

/** Records that the task has a container again after its stop. */
export function noteTaskResumed(state: State, service: Service, work: ClaimWork, entry: ClaimEntry): void {
  const { at = Math.floor(state.wall) } = work.resumes ?? {};
  work.resumes = undefined;
  if (entry.body.container !== null || !hasWon(entry.body)) return;
  const kept = entry.body.kept ?? stoppedContainerClaim(state, service, work.slot)?.body.kept;
  if (!kept) return;
  const isKept = kept.container === work.container;
  state.local.killed.delete(work.container);
  const { restarted: last } = entry.body;
  const before = last?.container === kept.container ? last.at : 0;
  updateClaim(state, entry, {
    kept: undefined,
    resumed: { turn: kept.turn, isKept },
    ...(isKept
      ? { restarted: { container: kept.container, at, before } }
      : { setAside: containersSetAside(work, entry.body) }),
  });
  if (!isKept)
    emitEvent(state, {
      kind: 'task.recreated',
      ...taskEventFields(state, work.slot),
      detail: kept.container,
    });
}
