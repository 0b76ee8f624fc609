/**
 * Records the jobs whose work is lost when a person chooses older data. They only run again if asked
 * (rule J10).
 */

import type { State } from '../../base/state.ts';
import { hlcWall, type Millis } from '../../base/time.ts';
import { isOneOff, type Service } from '../../model/services/read.ts';
import { type LostJobWork, outstandingLostWork, writeLostWork } from '../../model/volumes/lost-work.ts';
import { recordDataRewind } from '../../model/volumes/rewinds.ts';
import {
  areDependantsRolledBack,
  currentJobRuns,
  firstJobSuccessAt,
  jobAffectsVolume,
} from './repeat-jobs.ts';

export interface VolumeRewind {
  volume: string;
  /** the moment of the data that comes back; 0: not known */
  since: Millis;
  /** when it came back, by the clock of the volume's host; absent: now */
  at?: Millis | undefined;
  /** true if it only replaces lost data, so that no backup is superseded */
  rejectsNothing?: boolean;
}

const jobsOn = (state: State, data: readonly VolumeRewind[]): Service[] =>
  [...state.services.values()]
    .filter((one) => !one.schedule && !isOneOff(one))
    .filter((one) => data.some(({ volume }) => jobAffectsVolume(state, one, volume)));

function lossesBy(state: State, job: Service, data: readonly VolumeRewind[]): LostJobWork[] {
  const endedAt = firstJobSuccessAt(state, job);
  if (endedAt === undefined) return [];
  const known = outstandingLostWork(state, job, currentJobRuns(state, job));
  const now = Math.ceil(Math.max(state.wall, hlcWall(state.meta.hlc), endedAt));
  return data
    .filter(({ volume }) => jobAffectsVolume(state, job, volume))
    .flatMap(({ volume, since }) => {
      const earlier = known.find((one) => one.volume === volume);
      if (since < endedAt) return earlier ?? { volume, at: now };
      // Data from after an earlier loss lacks the work too.
      return earlier && since > earlier.at ? earlier : [];
    });
}

/** Lists the jobs whose work the present release needs, and this data lacks. */
export const jobsMissingFromData = (state: State, data: readonly VolumeRewind[]): Service[] =>
  jobsOn(state, data).filter(
    (job) => lossesBy(state, job, data).length > 0 && !areDependantsRolledBack(state, job),
  );

export function recordVolumeRewinds(state: State, data: readonly VolumeRewind[]): null {
  const now = Math.max(state.wall, hlcWall(state.meta.hlc));
  for (const { volume, since, at = now, rejectsNothing } of data)
    recordDataRewind(state, volume, { since: rejectsNothing ? at : since, at, dataAt: since });
  return recordLostJobWork(state, data);
}

export function recordLostJobWork(state: State, data: readonly VolumeRewind[]): null {
  for (const job of jobsOn(state, data)) {
    const known = outstandingLostWork(state, job, currentJobRuns(state, job));
    const others = known.filter((one) => !data.some(({ volume }) => volume === one.volume));
    writeLostWork(state, job, [...others, ...lossesBy(state, job, data)]);
  }
  return null;
}
