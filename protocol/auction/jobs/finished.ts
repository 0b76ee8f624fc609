/**
 * Keeps one-off jobs finished (rule D11): when the host that holds the record of a job is drained or gone,
 * another host takes over the record alone and starts nothing.
 */

import type { HostId } from '../../base/identity.ts';
import { type Slot, slotService } from '../../base/slot.ts';
import { type State, scheduleEvaluation } from '../../base/state.ts';
import { winnerBidWaitMs } from '../../gossip/bid-delay.ts';
import { claimsOfHost } from '../../membership/verdict/endpoints.ts';
import { rendezvousHostFor } from '../../membership/verdict/responsible.ts';
import { hostBody, hostName, isDrained, liveHosts } from '../../membership/verdict/view.ts';
import { containerJoins } from '../../model/services/options/joins.ts';
import { isStopped, type Service } from '../../model/services/read.ts';
import type { ClaimBody } from '../../rows/records/claim.ts';
import { CLAIM_PHASE, CLAIM_WITHOUT_CONTAINER } from '../../rows/records/claim.ts';
import { type ClaimEntry, compareClaims } from '../claims/order.ts';
import { writeClaim } from '../claims/write.ts';
import { isWantedGeneration, wantedVersionClaims } from '../slots/rollout-rows.ts';
import { isSlotDesired, isSlotSpecified, type SlotView, viewSlot } from '../slots/slots.ts';
import { unfinishedFormerRun } from './former-runs.ts';
import { interruptedClaim } from './interrupted.ts';
import { isRunOnceJob, storedJobSuccess, successClaimIn } from './once.ts';

/**
 * Returns the best record of a finished job on this slot. Records of older versions do not count, since a
 * changed job runs again.
 */
const finishedOf = (state: State, service: Service, slot: Slot): ClaimEntry | undefined =>
  wantedVersionClaims(state, service, slot)
    .filter(({ body }) => body.finished)
    .sort(compareClaims)[0];

/** Returns the success of an older version that still counts, since the job has `runs: once` (rule C67). */
function earlierSuccess(state: State, service: Service, slot: Slot): ClaimEntry | undefined {
  const success = isRunOnceJob(service.spec) ? successClaimIn(state, service, slot) : undefined;
  return success && success.row.group < service.generation ? success : undefined;
}

const LOOK_AGAIN_MS = 1_000;

/** True while a former run of a job with `runs: once` may still succeed. */
function awaitsFormerRun(state: State, service: Service): boolean {
  if (!isRunOnceJob(service.spec) || !unfinishedFormerRun(state, service)) return false;
  scheduleEvaluation(state, service.id, state.now + LOOK_AGAIN_MS);
  return true;
}

/** Returns the record of the slot's finished job, unless another host would have to run the job again. */
export function finishedJobRecord(state: State, service: Service, slot: Slot): ClaimEntry | undefined {
  const finished = finishedOf(state, service, slot) ?? earlierSuccess(state, service, slot);
  return finished && !givesFiles(state, service) ? finished : undefined;
}

/**
 * Returns true if the job of this open slot has finished or may yet, so that nobody may bid for it. Takes
 * over the job's record if it is this host's turn.
 */
export function keepJobFinished(state: State, service: Service, view: SlotView): boolean {
  const finished = finishedJobRecord(state, service, view.slot);
  if (!finished)
    return (
      keepStoredSuccess(state, service, view.slot) ||
      failInterruptedTask(state, service, view) ||
      awaitsFormerRun(state, service)
    );
  const { origin, group } = finished.row;
  const isWanted = isWantedGeneration(state, service, view.slot, group);
  // A drained host keeps its own record, which counts again once it is active.
  if (isDrained(state, state.self) || (isWanted && origin === state.self)) return true;
  // The host of an earlier success has the job's volumes, so the record stays there if it can.
  const heir = isWanted ? jobRecordSuccessor(state, view.slot) : origin;
  if (takesTurn(state, view.slot, heir))
    takeOverRecord(state, view, finished, isWanted ? group : service.generation);
  return true;
}

/**
 * True if this host is to write the slot's record now: it is the successor, or the successor has not done so
 * in time.
 */
function takesTurn(state: State, slot: Slot, heir: HostId | undefined): boolean {
  const until = (state.openSlots.get(slot)?.since ?? state.now) + winnerBidWaitMs(state);
  if (heir === state.self || state.now >= until) return true;
  scheduleEvaluation(state, slotService(slot), until);
  return false;
}

/** Returns true if a success is stored with the job. Writes its record if it is this host's turn. */
function keepStoredSuccess(state: State, job: Service, slot: Slot): boolean {
  const stored = storedJobSuccess(state, job);
  if (!stored) return false;
  if (!isDrained(state, state.self) && takesTurn(state, slot, stored.host))
    writeJobSuccessClaim(state, job, slot, stored.endedAt);
  return true;
}

/**
 * Returns true if the slot's task was lost and must not restart. Records its failure if it is this host's
 * turn. If the task was only cut off from this host, its own claim wins later, since it has the lower term.
 */
function failInterruptedTask(state: State, service: Service, view: SlotView): boolean {
  const lost = interruptedClaim(state, service, view);
  if (!lost) return false;
  if (isDrained(state, state.self) || !takesTurn(state, view.slot, jobRecordSuccessor(state, view.slot)))
    return true;
  const body: ClaimBody = {
    ...lost.body,
    run: CLAIM_PHASE.healthy,
    finished: true,
    endedAt: Math.floor(state.wall),
    exitCode: -1,
    reason: { kind: 'container-lost' },
  };
  takeOverRecord(state, view, { row: lost.row, body });
  return true;
}

/** Records that the present version of a job has succeeded in this slot, and starts nothing. */
export function writeJobSuccessClaim(
  state: State,
  job: Service,
  slot: Slot,
  endedAt: number | undefined,
): void {
  writeClaim(state, slot, job.generation, {
    ...CLAIM_WITHOUT_CONTAINER,
    run: CLAIM_PHASE.healthy,
    ran: true,
    finished: true,
    exitCode: 0,
    endedAt,
    ranOn: undefined,
    term: viewSlot(state, job, slot).nextTerm,
    score: 0,
    boot: state.facts.boot,
    engineStart: hostBody(state, state.self)?.engineStart ?? '',
    memoryBytes: 0,
    nanoCpus: 0,
    image: job.spec.TaskTemplate.ContainerSpec.Image,
    since: Math.floor(state.wall),
    attempts: undefined,
    why: undefined,
  });
}

/**
 * Returns true if other services use this service's volumes. On a new host the job must run again to fill
 * them.
 */
const givesFiles = ({ groups, services }: State, { name }: Service): boolean =>
  groups.size > 0 &&
  [...services.values()].some(({ spec }) =>
    containerJoins(spec).some(({ part, service }) => part === 'volumes' && service === name),
  );

/**
 * Returns the host that is to take over the record. Other hosts step in after a delay, since the chosen host
 * may be about to fail.
 */
export function jobRecordSuccessor(state: State, slot: Slot): HostId | undefined {
  const able = liveHosts(state).filter((host) => !isDrained(state, host));
  return rendezvousHostFor(slot, able);
}

function takeOverRecord(
  state: State,
  view: SlotView,
  { row, body }: ClaimEntry,
  generation = row.group,
): void {
  writeClaim(state, view.slot, generation, {
    ...body,
    ...CLAIM_WITHOUT_CONTAINER,
    ranOn: body.ranOn ?? hostName(state, row.origin),
    term: view.nextTerm,
    boot: state.facts.boot,
    engineStart: hostBody(state, state.self)?.engineStart ?? '',
    crashLoop: undefined,
    why: undefined,
  });
}

/**
 * Takes over the records of jobs that have finished on a host which is about to be removed. All rows of that
 * host become void at once.
 */
export function takeOverJobRecords(state: State, host: HostId): void {
  for (const entry of claimsOfHost(state, host)) {
    const { id, group } = entry.row;
    const service = state.services.get(slotService(id));
    if (!entry.body.finished || !service) continue;
    if (!isWantedGeneration(state, service, id, group) && earlierSuccess(state, service, id) !== entry)
      continue;
    if (!(isStopped(service) ? isSlotSpecified : isSlotDesired)(state, service, id)) continue;
    const view = viewSlot(state, service, id);
    if (view.holder === undefined || view.holder === entry) takeOverRecord(state, view, entry);
  }
}
