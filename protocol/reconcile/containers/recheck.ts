/**
 * Gives a task's old container one more start if the new one may work only because an outage elsewhere has
 * ended (rule C70).
 */

import type { ClaimEntry } from '../../auction/claims/order.ts';
import type { ClaimWork } from '../../auction/claims/work.ts';
import { log, type State } from '../../base/state.ts';
import type { Service } from '../../model/services/read.ts';
import { type ClaimBody, isHealthy, MAX_UNPROVEN_START_MS } from '../../rows/records/claim.ts';
import { alwaysRestarts } from './restart-policy.ts';
import { restartWithoutFailure } from './resume.ts';
import { returnToOldContainer, servedPortsOf } from './revival.ts';

function isWorking(state: State, { startedAt, revival }: ClaimWork, body: ClaimBody): boolean {
  if (!isHealthy(body)) return false;
  const ranMs = state.now - startedAt;
  if (body.isChecked || body.listening) return ranMs >= state.config.tunables.steadyMs;
  const hasYetToListen = body.hasNoPorts && revival?.served?.length;
  return !hasYetToListen && ranMs >= MAX_UNPROVEN_START_MS;
}

/** Ends the trial of a new container once that works. Returns true if the task has left it. */
export function recheckOldContainer(
  state: State,
  service: Service,
  work: ClaimWork,
  entry: ClaimEntry,
): boolean {
  const { revival } = work;
  const trial = revival?.trial;
  if (!trial) return false;
  if (!isWorking(state, work, entry.body)) {
    const isSlowToo = trial.followsHang && state.now - work.startedAt >= MAX_UNPROVEN_START_MS;
    if (isSlowToo) revival.hasTried = true;
    return false;
  }
  const served = servedPortsOf(state, service, entry.body);
  // Any other program may be in the middle of work that it does once.
  const mayBeStopped = (served !== undefined || alwaysRestarts(service.spec)) && work.replaces === undefined;
  if (!revival.hasTried || !mayBeStopped || !state.local.containers.has(trial.container)) {
    work.revival = undefined;
    return false;
  }
  log(state, 'info', `${work.container} works, so ${trial.container}, which has the files, may work too`);
  work.unfit = undefined;
  restartWithoutFailure(state, service, work, entry, returnToOldContainer(state, entry, trial));
  work.revival = { failedStarts: 0, served, hasWorked: true, isRecheck: true };
  return true;
}
