/** Hands each event of the engine to the code that deals with it. */

import { onRequirementsChecked } from '../../auction/placement/requirements.ts';
import type { EngineEvent } from '../../base/engine.ts';
import { logNotice } from '../../base/notices.ts';
import { splitClaimId } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { emitEvent } from '../../membership/verdict/mesh-event.ts';
import { publishHost } from '../../membership/verdict/self.ts';
import { adoptInventory } from './adopt.ts';
import { deferClaimToBatch, staysInClaimBatch, flushClaimBatch } from './claim-batch.ts';
import { noteKillAfterGrace } from './killed.ts';
import { onContainerChanged, onContainerGone, onPullFailed, onStartFailed } from './observe.ts';
import { onOom } from './oom.ts';
import { onPulled } from './work.ts';

export function onEngineEvent(state: State, event: EngineEvent): void {
  state.dirty.works = true;
  const isGathered =
    (event.event === 'started' && deferClaimToBatch(state, event.container)) ||
    (event.event === 'changed' && staysInClaimBatch(state, event.container));
  if (!isGathered) flushClaimBatch(state);
  switch (event.event) {
    case 'up':
      if (state.local.engineDown !== '') emitEvent(state, { kind: 'engine.back' });
      state.local.engine = event.info;
      state.local.engineDown = '';
      state.local.requirements.lookAt = 0;
      publishHost(state);
      break;
    case 'down':
      onDown(state, event.reason);
      break;
    case 'inventory':
      adoptInventory(state, event.containers);
      break;
    case 'pulled':
      onPulled(state, event.image);
      break;
    case 'pullFailed':
      onPullFailed(state, event.image, event.reason);
      break;
    case 'looked':
      onRequirementsChecked(state, event);
      break;
    case 'startFailed':
      onStartFailed(state, event.claim, event.reason, event.isBlocked);
      break;
    case 'started':
    case 'changed':
      if (event.container.state === 'exited') noteKillAfterGrace(state, event.container);
      state.local.containers.set(event.container.name, event.container);
      // An ended container may be kept (rule C19), so no `gone` follows. DNS and the network must forget its
      // address now.
      // An anonymous volume may hold something else now.
      if (event.container.state === 'exited' || event.container.unnamed)
        state.dirty.slots.add(splitClaimId(event.container.claim).slot);
      if (!isGathered) onContainerChanged(state, event.container);
      // Check the host requirements again: the container's volumes may be folders that other tasks mount.
      state.local.requirements.lookAt = 0;
      break;
    case 'oom':
      onOom(state, event.name);
      break;
    case 'gone':
      onContainerGone(state, event.name, event.claim);
      break;
  }
}

/** Notes that the engine does not answer, and why. The engine reports each new reason, since the first one may say little. */
function onDown(state: State, reason: string): void {
  const { local } = state;
  const isNews = local.engineDown === '';
  if (local.engine) local.bootCause = undefined;
  local.engine = null;
  local.engineDown = reason;
  local.hasInventory = false;
  publishHost(state);
  if (!isNews) return;
  logNotice(state, 'engine-gone', { reason });
  emitEvent(state, { kind: 'engine.gone', cause: reason });
}

/**
 * Keeps the list of containers up to date on a read-only host, so that its DNS answers stay right. Such a
 * host takes no other action (rule V19).
 */
export function onReadOnlyEngineEvent({ local, dirty }: State, event: EngineEvent): void {
  switch (event.event) {
    case 'up':
      local.engine = event.info;
      local.engineDown = '';
      break;
    case 'down':
      local.engine = null;
      local.engineDown = event.reason;
      local.hasInventory = false;
      break;
    case 'inventory':
      local.containers = new Map(event.containers.map((container) => [container.name, container]));
      local.hasInventory = true;
      break;
    case 'started':
    case 'changed':
      local.containers.set(event.container.name, event.container);
      break;
    case 'gone':
      local.containers.delete(event.name);
      break;
    default:
      return;
  }
  dirty.all = true;
}
