/** Hands each event of the engine to the code that deals with it. */

import { onLooked } from '../../auction/placement/requirements.ts';
import type { EngineEvent } from '../../base/engine.ts';
import { notice } from '../../base/notices.ts';
import { splitClaimId } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { happened } from '../../membership/verdict/happened.ts';
import { publishHost } from '../../membership/verdict/self.ts';
import { adoptInventory } from './adopt.ts';
import { gather, staysGathered, writeGathered } from './gather.ts';
import { noteKill } from './killed.ts';
import { onContainer, onGone, onPullFailed, onStartFailed } from './observe.ts';
import { onOom } from './oom.ts';
import { onPulled } from './work.ts';

export function onEngineEvent(state: State, event: EngineEvent): void {
  state.dirty.works = true;
  const isGathered =
    (event.event === 'started' && gather(state, event.container)) ||
    (event.event === 'changed' && staysGathered(state, event.container));
  if (!isGathered) writeGathered(state);
  switch (event.event) {
    case 'up':
      if (state.local.engineDown !== '') happened(state, { kind: 'engine.back' });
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
      onLooked(state, event);
      break;
    case 'startFailed':
      onStartFailed(state, event.claim, event.reason, event.isBlocked);
      break;
    case 'started':
    case 'changed':
      if (event.container.state === 'exited') noteKill(state, event.container);
      state.local.containers.set(event.container.name, event.container);
      // An ended container may be kept (rule C19), so no `gone` follows. DNS and the network must forget its
      // address now.
      // An anonymous volume may hold something else now.
      if (event.container.state === 'exited' || event.container.unnamed)
        state.dirty.slots.add(splitClaimId(event.container.claim).slot);
      if (!isGathered) onContainer(state, event.container);
      // Check the host requirements again: the container's volumes may be folders that other tasks mount.
      state.local.requirements.lookAt = 0;
      break;
    case 'oom':
      onOom(state, event.name);
      break;
    case 'gone':
      onGone(state, event.name, event.claim);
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
  notice(state, 'engine-gone', { reason });
  happened(state, { kind: 'engine.gone', cause: reason });
}

/**
 * Keeps the list of containers up to date on a read-only host, so that its DNS answers stay right. Such a
 * host takes no other action (rule V19).
 */
export function watchContainers({ local, dirty }: State, event: EngineEvent): void {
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
