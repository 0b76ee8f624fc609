/**
 * A host that cannot store acts like one whose agent was stopped: it decides nothing, and its containers run
 * on (rules R8, V19). It still merges rows of other hosts, so that its API and DNS answers stay right. It
 * also removes ended containers, since a full disk is the usual cause, and those of stopped and removed
 * services. Once the store works, the loop starts the core again.
 */

import { enforceFences } from './auction/standby/fence.ts';
import type { Input } from './base/input.ts';
import { emit, type State, startTimer } from './base/state.ts';
import { readOnlyRefusal } from './control/commands/state.ts';
import { learnStoredMembers, mergeDueFutureRows, retryUnknownOriginRows } from './gossip/apply.ts';
import { startDueRepairs } from './gossip/repair.ts';
import { floodOutbox, isFloodTimer } from './gossip/spread.ts';
import { handleObservation } from './hear.ts';
import { pingUnknownHosts } from './membership/verdict/accuse.ts';
import { ownStartNonce } from './membership/verdict/duplicate-key.ts';
import { nextIncarnation } from './membership/verdict/self.ts';
import { hostBody } from './membership/verdict/view.ts';
import { updateHostReadiness } from './reconcile/containers/adopt.ts';
import { onReadOnlyEngineEvent } from './reconcile/containers/engine-events.ts';
import { sweepWhileReadOnly } from './reconcile/containers/sweep.ts';
import { updateOwnLoad } from './reconcile/own-load.ts';
import { rowIds } from './rows/records/table.ts';
import { settleReadOnly } from './settle.ts';

export function stepReadOnly(state: State, input: Input): void {
  switch (input.kind) {
    case 'start':
      start(state);
      break;
    case 'timer':
      onTimer(state, input.timer, input.token);
      break;
    case 'engine':
      onReadOnlyEngineEvent(state, input.event);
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
      handleObservation(state, input);
  }
  settleReadOnly(state);
}

/**
 * Starts a host that cannot store. The same agent keeps its recorded incarnation, since no newer one can be
 * written. After a restart it takes the next incarnation, so that other hosts do not take the old record and
 * its claims for the present state.
 */
function start(state: State): void {
  const record = hostBody(state, state.self);
  const isSameAgent = record?.nonce === ownStartNonce(state);
  state.membership.startedAt = state.now;
  state.membership.incarnation = isSameAgent ? record.incarnation : nextIncarnation(state);
  learnStoredMembers(state, rowIds(state.table, 'member'));
  startTimer(state, 'tick', state.config.tunables.tickMs);
}

function onTimer(state: State, timer: string, token: number): void {
  if (state.timers.get(timer) !== token) return;
  state.timers.delete(timer);
  if (isFloodTimer(timer)) floodOutbox(state);
  if (timer !== 'tick') return;
  startTimer(state, 'tick', state.config.tunables.tickMs);
  // The loop buffers the rows of other hosts and stores them once it can, since those hosts may be gone by
  // then.
  state.out.mustPersist = true;
  state.dirty.view = true;
  mergeDueFutureRows(state);
  retryUnknownOriginRows(state);
  startDueRepairs(state);
  pingUnknownHosts(state);
  updateHostReadiness(state);
  updateOwnLoad(state);
  sweepWhileReadOnly(state);
  enforceFences(state);
}
