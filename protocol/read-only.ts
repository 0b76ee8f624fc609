/**
 * A host that cannot store acts like one whose agent was stopped: it decides nothing, and its containers run
 * on (rules R8, V19). It still merges rows of other hosts, so that its API and DNS answers stay right. It
 * also removes ended containers, since a full disk is the usual cause, and those of stopped and removed
 * services. Once the store works, the loop starts the core again.
 */

import { keepFences } from './auction/standby/fence.ts';
import type { Input } from './base/input.ts';
import { emit, type State, startTimer } from './base/state.ts';
import { readOnlyRefusal } from './control/commands/state.ts';
import { learnStoredMembers, releaseAside, retryOrphans } from './gossip/apply.ts';
import { startDueRepairs } from './gossip/repair.ts';
import { flood, isFloodTimer } from './gossip/spread.ts';
import { hear } from './hear.ts';
import { pingUnknownHosts } from './membership/verdict/accuse.ts';
import { nextIncarnation } from './membership/verdict/self.ts';
import { nonceOf } from './membership/verdict/twin.ts';
import { hostBody } from './membership/verdict/view.ts';
import { noteReady } from './reconcile/containers/adopt.ts';
import { watchContainers } from './reconcile/containers/engine-events.ts';
import { removeEnded } from './reconcile/containers/sweep.ts';
import { idsOf } from './rows/records/table.ts';
import { noteOwnLoad, settleViews } from './settle.ts';

export function stepReadOnly(state: State, input: Input): void {
  switch (input.kind) {
    case 'start':
      start(state);
      break;
    case 'timer':
      onTimer(state, input.timer, input.token);
      break;
    case 'engine':
      watchContainers(state, input.event);
      break;
    case 'command':
      emit(state, {
        kind: 'reply',
        request: input.request,
        result: { ok: false, failure: readOnlyRefusal(state.commands) },
      });
      break;
    case 'duty':
      break;
    case 'storeFailed':
      state.commands.readOnly = input.reason;
      break;
    default:
      hear(state, input);
  }
  settleViews(state);
}

/**
 * Starts a host that cannot store. The same agent keeps its recorded incarnation, since no newer one can be
 * written. After a restart it takes the next incarnation, so that other hosts do not take the old record and
 * its claims for the present state.
 */
function start(state: State): void {
  const record = hostBody(state, state.self);
  const isSameAgent = record?.nonce === nonceOf(state);
  state.membership.startedAt = state.now;
  state.membership.incarnation = isSameAgent ? record.incarnation : nextIncarnation(state);
  learnStoredMembers(state, idsOf(state.table, 'member'));
  startTimer(state, 'tick', state.config.tunables.tickMs);
}

function onTimer(state: State, timer: string, token: number): void {
  if (state.timers.get(timer) !== token) return;
  state.timers.delete(timer);
  if (isFloodTimer(timer)) flood(state);
  if (timer !== 'tick') return;
  startTimer(state, 'tick', state.config.tunables.tickMs);
  // The loop buffers the rows of other hosts and stores them once it can, since those hosts may be gone by
  // then.
  state.out.mustPersist = true;
  state.dirty.view = true;
  releaseAside(state);
  retryOrphans(state);
  startDueRepairs(state);
  pingUnknownHosts(state);
  noteReady(state);
  noteOwnLoad(state);
  removeEnded(state);
  keepFences(state);
}
