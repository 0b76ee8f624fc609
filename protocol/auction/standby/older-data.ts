/** Records the jobs whose work is lost when a person chooses older data. They only run again if asked (rule J10). */

import type { State } from '../../base/state.ts';
import { hlcWall, type Millis } from '../../base/time.ts';
import { isOneOff, type Service } from '../../model/services/read.ts';
import { type LostWork, lostWorkOf, writeLostWork } from '../../model/volumes/lost-work.ts';
import { recordReturn } from '../../model/volumes/returns.ts';
import { firstEndOf, isRolledBack, runsOf, worksOn } from './repeat-jobs.ts';

export interface OlderData {
  volume: string;
  /** the moment of the data that comes back; 0: not known */
  since: Millis;
  /** when it came back, by the clock of the volume's host; absent: now */
  at?: Millis | undefined;
  /** true if it only replaces lost data, so that no backup is superseded */
  rejectsNothing?: boolean;
}

const jobsOn = (state: State, data: readonly OlderData[]): Service[] =>
  [...state.services.values()]
    .filter((one) => !one.schedule && !isOneOff(one))
    .filter((one) => data.some(({ volume }) => worksOn(state, one, volume)));

function lossesBy(state: State, job: Service, data: readonly OlderData[]): LostWork[] {
  const endedAt = firstEndOf(state, job);
  if (endedAt === undefined) return [];
  const known = lostWorkOf(state, job, runsOf(state, job));
  const now = Math.ceil(Math.max(state.wall, hlcWall(state.meta.hlc), endedAt));
  return data
    .filter(({ volume }) => worksOn(state, job, volume))
    .flatMap(({ volume, since }) => {
      const earlier = known.find((one) => one.volume === volume);
      if (since < endedAt) return earlier ?? { volume, at: now };
      // Data from after an earlier loss lacks the work too.
      return earlier && since > earlier.at ? earlier : [];
    });
}

/** Lists the jobs whose work the present release needs, and this data lacks. */
export const jobsLostBy = (state: State, data: readonly OlderData[]): Service[] =>
  jobsOn(state, data).filter((job) => lossesBy(state, job, data).length > 0 && !isRolledBack(state, job));

export function noteOlderData(state: State, data: readonly OlderData[]): null {
  const now = Math.max(state.wall, hlcWall(state.meta.hlc));
  for (const { volume, since, at = now, rejectsNothing } of data)
    recordReturn(state, volume, { since: rejectsNothing ? at : since, at });
  return noteLostWork(state, data);
}

export function noteLostWork(state: State, data: readonly OlderData[]): null {
  for (const job of jobsOn(state, data)) {
    const known = lostWorkOf(state, job, runsOf(state, job));
    const others = known.filter((one) => !data.some(({ volume }) => volume === one.volume));
    writeLostWork(state, job, [...others, ...lossesBy(state, job, data)]);
  }
  return null;
}
