/** Hands each event of the engine to the code that deals with it. */

import { ownClaim, updateClaim } from '../../auction/claims/write.ts';
import { onRequirementsChecked } from '../../auction/placement/requirements.ts';
import { taskEventFields } from '../../auction/slots/task-name.ts';
import type { EngineEvent, ObservedContainer } from '../../base/engine.ts';
import { logNotice } from '../../base/notices.ts';
import { splitClaimId } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { killedMessage } from '../../base/words/old-tasks.ts';
import { emitEvent } from '../../membership/verdict/mesh-event.ts';
import { publishHost } from '../../membership/verdict/self.ts';
import { adoptInventory } from './adopt.ts';
import { deferClaimToBatch, flushClaimBatch, staysInClaimBatch } from './claim-batch.ts';
import { onContainerChanged, onContainerGone, onPullFailed, onStartFailed } from './observe.ts';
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

/**
 * Notes that the engine does not answer, and why. The engine reports each new reason, since the first one may
 * say little.
 */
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

const SIGKILL_CODE = 137;
/** The engine measures the grace period by its own timer. */
const MIN_SHARE_OF_GRACE = 0.9;

/**
 * Notes that a container had to be killed, since it has not ended within its grace period. Kills that were
 * asked for do not count: a grace period of 0, or `stop_signal: SIGKILL`, which ends the container early.
 * Neither do containers that are removed at once, as with a removed service or a nearly full disk.
 */
function noteKillAfterGrace(state: State, { name, claim, exitCode, oomKilled }: ObservedContainer): void {
  const { containers, ending, killed } = state.local;
  const stop = ending.get(name);
  if (!stop?.asked || containers.get(name)?.state !== 'running') return;
  if (exitCode !== SIGKILL_CODE || oomKilled || stop.graceMs <= 0) return;
  if (state.now - stop.stopAt < stop.graceMs * MIN_SHARE_OF_GRACE) return;
  for (const other of killed) if (!containers.has(other)) killed.delete(other);
  killed.add(name);
  const { slot } = splitClaimId(claim);
  emitEvent(state, {
    kind: 'task.killed',
    ...taskEventFields(state, slot),
    cause: killedMessage(stop.graceMs),
  });
}

/**
 * Limits how often a kill is noted: a server may lose a worker each second, and each note goes to all hosts.
 */
const NOTED_EVERY_MS = 60_000;

/** Notes that the kernel has killed a process for lack of memory, in a container that keeps running. */
function onOom(state: State, name: string): void {
  const container = state.local.containers.get(name);
  const claim = container?.state === 'running' ? ownClaim(state, splitClaimId(container.claim)) : undefined;
  if (!claim || Math.abs(state.wall - (claim.body.oomAt ?? 0)) < NOTED_EVERY_MS) return;
  updateClaim(state, claim, { oomAt: Math.floor(state.wall) });
  emitEvent(state, { kind: 'task.out-of-memory', ...taskEventFields(state, claim.row.id) });
}
