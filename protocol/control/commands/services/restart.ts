/**
 * Restarts one task of this host, in its container or in a new one. `gates/make-way.ts` decides whether a
 * replaced one stops first.
 */

import type { ClaimWork } from '../../../auction/claims/work.ts';
import { ownClaim } from '../../../auction/claims/write.ts';
import { isWantedGeneration } from '../../../auction/slots/rollout-rows.ts';
import { stoppedContainerRecord } from '../../../auction/slots/stopped-container.ts';
import { taskName } from '../../../auction/slots/task-name.ts';
import { disruptionBudget } from '../../../auction/updates/disruption-budget.ts';
import type { Failure } from '../../../base/contract/errors.ts';
import type { DowntimeOption } from '../../../base/contract/results.ts';
import { failure } from '../../../base/failures/errors.ts';
import { type Slot, slotService } from '../../../base/slot.ts';
import type { State } from '../../../base/state.ts';
import { blockedUpdateMessage } from '../../../base/words/held-back.ts';
import type { Service } from '../../../model/services/read.ts';
import { hasOtherServingTask } from '../../../reconcile/containers/gates/make-way.ts';
import { stopGraceOf } from '../../../reconcile/containers/plan.ts';
import { restartWithoutFailure } from '../../../reconcile/containers/resume.ts';
import { replaceContainer } from '../../../reconcile/containers/work.ts';
import { awaitedTaskInfo } from '../../../views/queries/update.ts';

/**
 * The refusal of an agent that has not adopted its containers yet. The asking host waits until that start is
 * over.
 */
const STILL_STARTING = failure(
  'BUSY',
  'its agent is still starting: try again in a few seconds',
  'still-starting',
);

export const formerVersionRefusal = (task: string): Failure =>
  failure(
    'BUSY',
    `${task} runs a former version, which cannot be restarted: wait for the update, or roll it back if it has stopped`,
  );

export function restartLocalTask(
  state: State,
  slot: Slot,
  { keep = false, allowDowntime }: DowntimeOption & { keep?: boolean | undefined } = {},
): { restarting: string } | Failure {
  const name = taskName(state, slot) ?? slot;
  const service = state.services.get(slotService(slot));
  const running = [...state.local.work.values()].filter(
    (work) => work.slot === slot && work.phase === 'up' && ownClaim(state, work)?.body.finished === false,
  );
  const { hasInventory, engineDown } = state.local;
  if (running.length === 0 && !hasInventory)
    return engineDown === ''
      ? STILL_STARTING
      : failure('NOT_RUNNING', `its container engine does not answer: ${engineDown}`);
  if (!service || running.length === 0) return failure('NOT_RUNNING', `${name} is not running on this host`);
  if (service.schedule)
    return failure(
      'BUSY',
      `${name} is a scheduled task, which starts only once: after it has finished, \`shoal job run\` runs it again`,
    );
  // Skip containers of an older version: its specification is gone, so no replacement can be started.
  const work = running.find(({ generation }) => isWantedGeneration(state, service, slot, generation));
  if (!work) return formerVersionRefusal(name);
  if (work.replaces !== undefined) return failure('BUSY', `${name} is already being replaced`);
  const refusal = allowDowntime ? null : budgetRefusal(state, service, slot, keep);
  if (refusal) return refusal;
  if (keep) restartInPlace(state, service, work);
  else replaceContainer(state, service, work);
  return { restarting: name };
}

/** Nothing stores a restart, so the client asks again until the disruption budget allows it (rule C80). */
function budgetRefusal(state: State, service: Service, slot: Slot, keep: boolean): Failure | null {
  const awaited = disruptionBudget(state, service, keep).awaitedBy(slot);
  if (awaited.length === 0) return null;
  const why = blockedUpdateMessage(awaited.map((one) => awaitedTaskInfo(state, one)));
  return failure('BUSY', `not restarted yet, ${why}: --allow-downtime restarts it anyway`, 'held-back');
}

/** If other tasks serve, clients first get time to forget this one (rules C13, C70). */
function restartInPlace(state: State, service: Service, work: ClaimWork): void {
  const entry = ownClaim(state, work);
  const container = state.local.containers.get(work.container);
  if (!entry || !container) return;
  const { name, claim } = container;
  const stopAt =
    state.now + (hasOtherServingTask(state, service.id, [name]) ? state.config.tunables.drainMs : 0);
  state.local.ending.set(name, { claim, stopAt, graceMs: stopGraceOf(state, container), asked: false });
  restartWithoutFailure(state, service, work, entry, { kept: stoppedContainerRecord(state, entry) });
}
