/**
 * Rolls a task back to its old version if the new version crashes or cannot start, and both write volumes or
 * take no requests (rule D8). Most other tasks need no such step: their old container runs until the new one
 * serves.
 */

import type { ClaimEntry } from '../../auction/claims/order.ts';
import { taskReasonText } from '../../auction/claims/texts.ts';
import type { ClaimWork } from '../../auction/claims/work.ts';
import { ownClaim, updateClaim } from '../../auction/claims/write.ts';
import { isJobOrNeverRestarts } from '../../auction/jobs/former-runs.ts';
import { releaseClaim } from '../../auction/placement/auction.ts';
import { newContainerName } from '../../auction/placement/bid.ts';
import {
  canRollBackStateless,
  isFallbackGeneration,
  isKeptForRollback,
  isUpdatePaused,
  mayRollBackSlot,
  serviceAtGeneration,
  serviceInSlot,
} from '../../auction/slots/rollout-rows.ts';
import { desiredSlots } from '../../auction/slots/slots.ts';
import { isDependencyDown } from '../../auction/start-order/dependency-down.ts';
import { switchRollbackTarget } from '../../auction/updates/returns-to.ts';
import type { FailureReason } from '../../base/reasons/reason.ts';
import { claimId } from '../../base/slot.ts';
import { log, type State } from '../../base/state.ts';
import type { Service } from '../../model/services/read.ts';
import { versionOfGeneration } from '../../model/services/releases/of-task.ts';
import { updatePolicyOf } from '../../model/services/update-policy.ts';
import { writesVolumes } from '../../model/volumes/of-slot.ts';
import { CLAIM_PHASE, CLAIM_WITHOUT_CONTAINER } from '../../rows/records/claim.ts';
import type { Generation } from '../../rows/records/generation.ts';
import { entriesOf } from '../../rows/records/table.ts';

/**
 * Returns true if the old version starts again. The new one is not tried again before an operator changes the
 * service.
 */
export function rollBackTask(
  state: State,
  service: Service,
  work: ClaimWork,
  entry: ClaimEntry,
  reason: FailureReason,
): boolean {
  // The service asks for the new version whatever happens.
  if (updatePolicyOf(service).onFailure === 'continue') return false;
  if (work.generation !== service.generation) return false;
  const former = formerClaim(state, work);
  // Other hosts may have a missing image, and rule C75 ends such a switch.
  const switchedFrom =
    reason.kind === 'image-failed' ? undefined : switchRollbackTarget(state, service, entry);
  const group = former?.row.group ?? switchedFrom ?? formerWithoutData(state, service, entry, reason);
  if (group === undefined || !versionOfGeneration(state.table, service.id, group)) return false;
  log(
    state,
    'warn',
    `${work.container} has failed, the old version is starting again: ${taskReasonText(state, reason)}`,
  );
  const lastFailure = { host: state.self, times: 1, reason };
  const failed = { row: entry.row, body: { ...entry.body, lastFailure } };
  releaseClaim(state, failed, { kind: 'put-back', to: group, hasEnded: former ? undefined : false });
  state.local.work.delete(claimId(work.slot, work.generation));
  // The old version may run on another host, so the auction places it.
  if (!former) return true;
  updateClaim(state, former, {
    ...CLAIM_WITHOUT_CONTAINER,
    run: CLAIM_PHASE.started,
    boot: state.facts.boot,
    engineStart: state.local.engine?.startId ?? '',
    reason: undefined,
    lastFailure,
  });
  state.local.work.set(claimId(work.slot, group), {
    ...work,
    generation: group,
    phase: 'clearing',
    container: newContainerName(state, service, work.slot),
    startedAt: 0,
    reasons: null,
  });
  return true;
}

/**
 * Returns the version to which a task that takes no requests rolls back, if this failure counts against the
 * new one.
 */
function formerWithoutData(
  state: State,
  service: Service,
  entry: ClaimEntry,
  reason: FailureReason,
): Generation | undefined {
  const { returnsTo } = entry.body;
  if (returnsTo === undefined || !canRollBackStateless(state, service, returnsTo)) return undefined;
  if (writesVolumes(service) || !mayRollBackSlot(state, entry, returnsTo)) return undefined;
  const runsOnce = isJobOrNeverRestarts(state, service);
  const isTolerated = !isUpdatePaused(service, 1, desiredSlots(state, service).length);
  const endsOften = entriesOf(state.table, 'claim', entry.row.id).some(
    ({ body }) => body.lastExit?.cleanEnds,
  );
  const isUsualEnd = endsOften && reason.kind === 'exited' && reason.code === 0;
  return runsOnce || isTolerated || isUsualEnd || isDependencyDown(state, service) ? undefined : returnsTo;
}

/** The latest claim of this host whose container has made way for the new version. */
const formerClaim = (state: State, work: ClaimWork): ClaimEntry | undefined =>
  formerClaims(state, work).reduce<ClaimEntry | undefined>(
    (last, entry) => (last && last.row.group > entry.row.group ? last : entry),
    undefined,
  );

const formerClaims = (state: State, { slot }: ClaimWork): ClaimEntry[] =>
  entriesOf(state.table, 'claim', slot).filter(
    (entry) => entry.row.origin === state.self && isKeptForRollback(entry),
  );

/**
 * Ends the update of this slot, once the new container has been healthy for a while: the old version does not
 * return.
 */
export function endTaskRollbackWindow(state: State, work: ClaimWork): void {
  const own = ownClaim(state, work);
  if (own?.body.returnsTo) updateClaim(state, own, { returnsTo: undefined });
  for (const former of formerClaims(state, work))
    updateClaim(state, former, { reason: { kind: 'replaced', by: state.self } });
}

/** Returns the service in the version that this task runs: after a failed update, the former version. */
export function serviceForTask(state: State, service: Service, { slot, generation }: ClaimWork): Service {
  if (isFallbackGeneration(service, generation)) return serviceAtGeneration(state, service, generation);
  const inSlot = serviceInSlot(state, service, slot);
  return inSlot.generation === generation ? inSlot : service;
}
