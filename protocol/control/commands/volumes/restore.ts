/**
 * Writes what a backup knows beside specifications: lost volumes (rule D22), successions (rule D16), and
 * finished jobs (rule D36).
 */

import { writeJobSuccessClaim } from '../../../auction/jobs/finished.ts';
import { wantedVersionClaims } from '../../../auction/slots/rollout-rows.ts';
import { specifiedSlots } from '../../../auction/slots/slots.ts';
import { recordVolumeRewinds } from '../../../auction/standby/older-data.ts';
import type { Failure } from '../../../base/contract/errors.ts';
import type { Command } from '../../../base/input.ts';
import type { State } from '../../../base/state.ts';
import { deleteObject } from '../../../model/objects/store.ts';
import { begunRestoreType } from '../../../model/objects/types/begun-restore.ts';
import { isFailure, stackServices } from '../../../model/services/find.ts';
import { isStopped, type Service, serviceIdOf } from '../../../model/services/read.ts';
import { writeGroup } from '../../../model/services/write.ts';
import { closeFailoversOf } from '../../../model/volumes/aside.ts';
import { writeHome } from '../../../model/volumes/home.ts';
import { lostHomeMarker } from '../../../model/volumes/lost.ts';
import { writeLostWork } from '../../../model/volumes/lost-work.ts';
import { writeSavedSharing } from '../../../model/volumes/sharing.ts';
import { FORMER_WRITERS_GROUP } from '../../../model/volumes/writers.ts';
import { applyChange } from '../../change/apply.ts';

export function markVolumeLost(
  state: State,
  { volume, hostName, isShared }: Extract<Command, { command: 'loseVolume' }>,
): null {
  writeHome(state, volume, lostHomeMarker(hostName), true);
  if (isShared !== undefined) writeSavedSharing(state, volume, isShared);
  return null;
}

export function recordRestore(state: State, restored: Extract<Command, { command: 'volumeRestored' }>): null {
  closeFailoversOf(state, [restored.volume]);
  return recordVolumeRewinds(state, [restored]);
}

/**
 * Call this in the batch that creates the services. Otherwise both would start on one volume, as services of
 * one file.
 */
export function restoreWriterSuccessions(
  state: State,
  succeeds: Readonly<Record<string, string[]>> = {},
): void {
  for (const [name, former] of Object.entries(succeeds)) {
    const id = serviceIdOf(state.table, name);
    const ids = former.flatMap((other) => serviceIdOf(state.table, other) ?? []);
    if (id !== undefined && ids.length > 0) writeGroup(state, id, FORMER_WRITERS_GROUP, ids);
  }
}

/**
 * The restored data has what these jobs wrote. A release that waits for one of them is newer than that data,
 * so it must not start. The last call of a restore has `endedAt`.
 */
export function settleRestoredJobs(
  state: State,
  { stack, jobs, endedAt }: Extract<Command, { command: 'settleRestore' }>,
): Failure | null {
  const stopped = stackServices(state, stack).filter(isStopped);
  const waiting = stopped.filter(({ next }) => next?.spec);
  const applied = applyChange(state, {
    origin: 'rollback',
    services: waiting.map((held) => ({ held, spec: held.spec })),
  });
  if (isFailure(applied)) return applied;
  for (const service of stopped) if (jobs.includes(service.name)) recordFinished(state, service, endedAt);
  if (endedAt !== undefined) deleteObject(state, begunRestoreType, stack);
  return null;
}

function recordFinished(state: State, job: Service, endedAt: number | undefined): void {
  writeLostWork(state, job, []);
  for (const slot of specifiedSlots(state, job)) {
    if (wantedVersionClaims(state, job, slot).some(({ body }) => body.finished)) continue;
    writeJobSuccessClaim(state, job, slot, endedAt);
  }
}
