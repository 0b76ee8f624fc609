import { dueScheduledTask } from '../../../auction/slots/slots.ts';
import type { State } from '../../../base/state.ts';
import { directPeers, hostState, isEverybodyHeard, liveHosts } from '../../../membership/verdict/view.ts';
import { ownOpenRun } from '../../../model/schedules/runs.ts';
import { scheduleNow } from '../../../model/schedules/ticks.ts';
import { type StartGate, waitAtGate } from './gate.ts';

const LOOK_AGAIN_MS = 250;

/**
 * Lets the task of a scheduled job begin only while it is due. A late one first waits for the neighbours'
 * rows, since another host may have run it already (rule J7).
 */
export const scheduleGate: StartGate = (state, { service, work }) => {
  if (!service.schedule || ownOpenRun(state, service, work.slot)) return 'go';
  const task = dueScheduledTask(state, service, work.slot);
  if (!task || task.stage === 'running') return { release: { kind: 'run-over' } };
  const { repairAfterMs, massGraceMs } = state.config.tunables;
  work.beginsBy ??= state.now + massGraceMs;
  const isLate = scheduleNow(state) - task.at > repairAfterMs;
  // Before a new epoch the host's older rows may outrank the record of this run (rule R5).
  const isReady = state.local.nextEpoch === null;
  if (isReady && (!isLate || isInStep(state) || state.now >= work.beginsBy)) return 'go';
  work.dueAt = state.now + LOOK_AGAIN_MS;
  return waitAtGate('the status of the runs on other hosts');
};

/** True if this host has the rows of all its neighbours, and has heard them since it last stood still. */
const isInStep = (state: State): boolean =>
  isEverybodyHeard(state) &&
  (state.gossip.peers.size > 0 || liveHosts(state).length <= 1) &&
  // A connection may outlast a partition, and only heartbeats show that the rows differ since.
  [...state.gossip.peers].every(
    ([host, { synced, differsSince }]) =>
      synced && differsSince === null && hostState(state, host) === 'alive',
  ) &&
  [...directPeers(state)].every(([, peer]) => peer.state === 'failed' || peer.ownStallMs === 0);
