/**
 * Says what the tasks of this host do before they serve. No row tells other hosts, so they ask
 * (agent/between/calls/activity.ts).
 */

import { ownClaim } from '../../auction/claims/write.ts';
import { withoutDigest } from '../../base/formats/image-name.ts';
import { type Slot, slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import { serviceForTask } from '../../reconcile/containers/put-back.ts';
import { isClaimStarting } from '../../rows/records/claim.ts';

export interface TaskActivity {
  slot: Slot;
  text: string | null;
  /** the image that the task waits for */
  image?: string;
  /** the container that should have become healthy by now */
  container?: string;
}

/** Most containers are healthy sooner, and their output is not worth a request to the engine. */
const SLOW_START_MS: Millis = 3_000;

export const ownTaskActivities = (state: State): TaskActivity[] =>
  [...state.local.work.values()].flatMap((work): TaskActivity | [] => {
    const { slot, phase } = work;
    const claim = ownClaim(state, work);
    const wanted = state.services.get(slotService(slot));
    if (!wanted || !isClaimStarting(claim?.body)) return [];
    const image = serviceForTask(state, wanted, work).spec.TaskTemplate.ContainerSpec.Image;
    if (phase === 'pulling') return { slot, text: withoutDigest(image), image };
    if (phase === 'clearing' && work.awaited) return { slot, text: `waiting for ${work.awaited}` };
    const isSlow = phase === 'up' && state.now - work.startedAt > SLOW_START_MS;
    return isSlow ? { slot, text: null, container: work.container } : [];
  });
