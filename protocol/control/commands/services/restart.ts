/** Replaces the container of one task of this host. `gates/make-way.ts` decides whether the old one stops first. */

import { ownClaim } from '../../../auction/claims/write.ts';
import { isWantedIn } from '../../../auction/placement/rollout-rows.ts';
import { taskName } from '../../../auction/placement/task-name.ts';
import type { Failure } from '../../../base/contract/errors.ts';
import { failure } from '../../../base/failures/errors.ts';
import { type Slot, slotService } from '../../../base/slot.ts';
import type { State } from '../../../base/state.ts';
import { replaceContainer } from '../../../reconcile/containers/work.ts';

/** The refusal of an agent that has not adopted its containers yet. The asking host waits for its end. */
const STILL_STARTING = failure(
  'BUSY',
  'its agent is still starting: try again in a few seconds',
  'still-starting',
);

export function restartTask(state: State, slot: Slot): { restarting: string } | Failure {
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
  const work = running.find(({ generation }) => isWantedIn(state, service, slot, generation));
  if (!work || work.replaces !== undefined) return failure('BUSY', `${name} is already being replaced`);
  replaceContainer(state, service, work);
  return { restarting: name };
}
