/**
 * Takes this host through an orderly shutdown: tasks and visitors leave, the other tasks stop, and the
 * standbys get a final sync (rules V24 to V26).
 */

import { eligibleHosts } from '../../auction/candidates/candidates.ts';
import type { ClaimWork } from '../../auction/claims/work.ts';
import { ownClaim } from '../../auction/claims/write.ts';
import { neverRestarts } from '../../auction/jobs/interrupted.ts';
import { releaseClaim } from '../../auction/placement/auction.ts';
import { mayStartGeneration } from '../../auction/slots/rollout-rows.ts';
import { viewSlot } from '../../auction/slots/slots.ts';
import { stoppedContainerRecord } from '../../auction/slots/stopped-container.ts';
import { taskName } from '../../auction/slots/task-name.ts';
import { isVolumeMountedHere, missingFinalSyncs } from '../../auction/standby/final.ts';
import {
  dependantsOf,
  globalTaskStopsLast,
  type RunningTask,
  tasksRunningHere,
} from '../../auction/start-order/leaving-host.ts';
import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import {
  isJustRebooted,
  isShuttingDown,
  markShutdownEnded,
  msSince,
  watchShutdowns,
} from '../../membership/verdict/shutdown.ts';
import { hostBody, liveHosts } from '../../membership/verdict/view.ts';
import { isGlobal, isOneOff, type Service } from '../../model/services/read.ts';
import { slotVolumeNames } from '../../model/volumes/of-slot.ts';
import { mayStillGetVisitors } from '../../network/domains/visitors.ts';
import type { HostShutdown } from '../../rows/records/host.ts';
import { writeRow } from '../../rows/records/write.ts';
import { handleTaskEnd } from './failed.ts';
import { restartWithoutFailure } from './resume.ts';

/**
 * Tasks and visitors have this long to leave the host. This time and the next two count from the beginning of
 * the shutdown.
 */
export const MAX_SHUTDOWN_DRAIN_MS = 75_000;
/** From now on no task waits for another, and no sync for a job, so that a minute is left for the data. */
const MAX_ORDERED_MS = 100_000;
/** After this time the shutdown counts as called off, since the machine has not gone down. */
const CALLED_OFF_MS = 300_000;

export function writeShutdown(state: State, shutdown: HostShutdown | undefined): void {
  const body = hostBody(state, state.self);
  if (body) writeRow(state, 'host', state.self, 'self', { ...body, shutdown });
}

function canMove(state: State, { service, slot }: RunningTask): boolean {
  if (isGlobal(service.spec)) return false;
  if (viewSlot(state, service, slot).current.length > 0) return true;
  return eligibleHosts(state, service, slot).length > 0;
}

const listed = (names: string[]): string => shortList([...new Set(names)].sort(), 4);
const namesOf = (state: State, tasks: RunningTask[]): string =>
  listed(tasks.map(({ slot }) => taskName(state, slot)));

function awaitedToLeave(state: State, { since }: HostShutdown): string | null {
  const running = tasksRunningHere(state);
  const moving = running.filter((one) => !one.isJob && canMove(state, one));
  if (moving.length > 0) return `${namesOf(state, moving)} to move to other hosts`;
  const jobs = running.filter(({ isJob }) => isJob);
  if (jobs.length > 0) return `${namesOf(state, jobs)} to finish`;
  return mayStillGetVisitors(state, msSince(state, since)) ? 'visitors to turn to other hosts' : null;
}

/** Returns what the shutdown waits for. Null: the machine may go down. */
export function describeShutdownWait(state: State, shutdown: HostShutdown): string | null {
  if (!shutdown.isStopping) return awaitedToLeave(state, shutdown) ?? 'the tasks to stop';
  if (state.local.engine === null) return null;
  const running = tasksRunningHere(state).filter(({ isJob }) => !isJob);
  if (running.length > 0) return `${namesOf(state, running)} to stop`;
  const own = missingFinalSyncs(state, state.self);
  const busy = own.filter(({ volume }) => isVolumeMountedHere(state, volume)).map(({ volume }) => volume);
  if (busy.length > 0) return `the job that uses ${listed(busy)} to finish`;
  // A primary that shuts down at the same time still needs this host.
  const kept = liveHosts(state)
    .filter((host) => isShuttingDown(state, host))
    .flatMap((host) => missingFinalSyncs(state, host))
    .filter(({ keeper }) => keeper === state.self);
  const volumes = [...own, ...kept].flatMap(({ volume, isPossible }) => (isPossible ? volume : []));
  return volumes.length > 0 ? `the final sync of ${listed(volumes)}` : null;
}

/** Takes the next step of this host's shutdown. Call this at each review. */
export function reviewShutdown(state: State): void {
  watchShutdowns(state);
  const shutdown = hostBody(state, state.self)?.shutdown;
  if (!shutdown) return;
  const ageMs = msSince(state, shutdown.since);
  if (shutdown.backAt !== undefined) {
    if (!isJustRebooted(state, state.self)) writeShutdown(state, undefined);
  } else if (ageMs >= CALLED_OFF_MS) writeShutdown(state, markShutdownEnded(state, shutdown));
  else if (shutdown.isStopping) stopTasks(state, ageMs < MAX_ORDERED_MS);
  else if (ageMs >= MAX_SHUTDOWN_DRAIN_MS || awaitedToLeave(state, shutdown) === null)
    writeShutdown(state, { ...shutdown, isStopping: true });
}

function stopTasks(state: State, isInOrder: boolean): void {
  const unsynced = isInOrder ? [] : missingFinalSyncs(state, state.self).map(({ volume }) => volume);
  const isInTheWay = (slot: Slot): boolean =>
    slotVolumeNames(state, slot).some((volume) => unsynced.includes(volume));
  const running = tasksRunningHere(state).filter(({ isJob, slot }) => !isJob || isInTheWay(slot));
  for (const { service, slot, work } of running) {
    const dependants = dependantsOf(state, service);
    const isNeeded = running.some((other) => dependants.has(other.service));
    const waits = isInOrder && (isNeeded || globalTaskStopsLast(state, service, slot));
    if (work && !waits) stopInPlace(state, service, work);
  }
}

/**
 * Takes the container from its claim, so that `sweep.ts` stops it. The claim stays, and is resumed after the
 * boot.
 */
function stopInPlace(state: State, service: Service, work: ClaimWork): void {
  const claim = ownClaim(state, work);
  if (!claim?.body.container || work.phase === 'starting') return;
  // Scheduled tasks and commands of `shoal run` begin only once, so they are not resumed (rules D13, J1).
  if (service.schedule || isOneOff(service)) {
    releaseClaim(state, claim, { kind: 'drained', isShutdown: true });
    return;
  }
  if (!mayStartGeneration(state, service, work.slot, work.generation)) {
    releaseClaim(state, claim, { kind: 'outdated' });
    return;
  }
  work.replaces = undefined;
  if (neverRestarts(service)) handleTaskEnd(state, work, claim, { kind: 'container-lost' });
  else restartWithoutFailure(state, service, work, claim, { kept: stoppedContainerRecord(state, claim) });
}
