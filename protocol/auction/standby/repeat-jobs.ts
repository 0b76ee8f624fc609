/**
 * Keeps migrations with their data: a sync follows each of them, and a failover to older data repeats them
 * (rules J9, J10).
 */

import type { State } from '../../base/state.ts';
import { type Hlc, hlcOfStamp, type Millis } from '../../base/time.ts';
import type { Service } from '../../model/services/read.ts';
import { writeGroup } from '../../model/services/write.ts';
import { outstandingLostWork } from '../../model/volumes/lost-work.ts';
import { isVolumeUsedBy } from '../../model/volumes/of-slot.ts';
import {
  claimEndedAt,
  hasClaimSucceeded,
  JOB_RERUN_GROUP,
  type JobRerunOrder,
  mayLackJobWork,
  rerunOrderOf,
} from '../../model/volumes/repeat.ts';
import { lastRewindAt } from '../../model/volumes/rewinds.ts';
import { type ClaimBody, hasWon } from '../../rows/records/claim.ts';
import { isAwaitedJob } from '../jobs/former-runs.ts';
import { isRunOnceJob } from '../jobs/once.ts';
import { dueJobRerun, jobDependencies, slotsThatWrite } from '../slots/repeats.ts';
import { wantedVersionClaims } from '../slots/rollout-rows.ts';
import { specifiedSlots } from '../slots/slots.ts';
import type { VolumeSet } from './sets.ts';

interface Taken {
  volume: string;
  stamp: Hlc;
  /** the moment of the data that has come back */
  since: Millis;
  /** set if that data has every write */
  finalMark?: number | undefined;
}

/** Returns the claims of the job's present version, without those that a failover has undone. */
export const currentJobRuns = (state: State, job: Service): ClaimBody[] =>
  specifiedSlots(state, job).flatMap((slot) => wantedVersionClaims(state, job, slot).map(({ body }) => body));

export const isJobRerunDue = (state: State, job: Service): boolean =>
  specifiedSlots(state, job).some((slot) => dueJobRerun(state, job, slot));

/**
 * Returns the moment at which the job's present version first succeeded. A run that a failover has repeated
 * brings nothing new.
 */
export function firstJobSuccessAt(state: State, job: Service): Millis | undefined {
  const ends = currentJobRuns(state, job).filter(hasClaimSucceeded).map(claimEndedAt);
  return rerunOrderOf(state, job)?.firstEnd ?? (ends.length > 0 ? Math.ceil(Math.max(...ends)) : undefined);
}

const isMigration = (state: State, job: Service): boolean => !job.schedule && isAwaitedJob(state, job);

/** True if the job mounts the volume, or depends on a service that writes it. */
export const jobAffectsVolume = (state: State, job: Service, volume: string): boolean =>
  isVolumeUsedBy(state, job, volume) ||
  jobDependencies(state, job).some(({ service }) => slotsThatWrite(state, service, volume).length > 0);

/** Returns the last end of an awaited job in the stacks that use these volumes; 0: there is none. */
export function lastAwaitedJobEnd(state: State, { users }: VolumeSet): Millis {
  const stacks = new Set(users.map(({ service }) => service.stack));
  const jobs = [...state.services.values()].filter((one) => stacks.has(one.stack) && isMigration(state, one));
  const runs = jobs.flatMap((job) => currentJobRuns(state, job));
  return Math.max(0, ...runs.filter(hasClaimSucceeded).map(claimEndedAt));
}

/**
 * Orders the jobs to run again whose work these failovers may have given up. An undo takes such orders back.
 */
export function orderJobReruns(state: State, taken: readonly Taken[], isUndo: boolean): void {
  for (const job of state.services.values()) {
    const own = isMigration(state, job)
      ? taken.filter(({ volume }) => jobAffectsVolume(state, job, volume))
      : [];
    if (own.length === 0) continue;
    if (isUndo) {
      if (rerunOrderOf(state, job)) writeGroup(state, job.id, JOB_RERUN_GROUP, null);
    } else if (mustRepeat(state, job, own))
      writeGroup(state, job.id, JOB_RERUN_GROUP, orderFor(state, job, own));
  }
}

function mustRepeat(state: State, job: Service, taken: readonly Taken[]): boolean {
  if (isRunOnceJob(job.spec) || areDependantsRolledBack(state, job)) return false;
  // A person has gone back to data without this job, so it may be the damage.
  if (outstandingLostWork(state, job, currentJobRuns(state, job)).length > 0) return false;
  const lossy = taken.filter(({ finalMark }) => finalMark === undefined);
  if (lossy.length === 0) return isJobRerunDue(state, job);
  const oldest = Math.min(...lossy.map(({ since }) => since));
  // An operator has restored data from after this run, so all of the run's writes had reached the disk.
  const isSettled = (run: ClaimBody): boolean =>
    lossy.every(({ volume, since }) => claimEndedAt(run) < Math.min(since, lastRewindAt(state, volume)));
  // A run that is under way may have done a part of its work on the data that is given up.
  const isLost = (run: ClaimBody): boolean =>
    run.finished ? mayLackJobWork(run, oldest) && !isSettled(run) : hasWon(run);
  return isJobRerunDue(state, job) || currentJobRuns(state, job).some(isLost);
}

/**
 * True if services that await the job have rolled back. A rollback leaves a finished job itself in its
 * version.
 */
export function areDependantsRolledBack(state: State, job: Service): boolean {
  // The job of a release that was deployed again is at a former version as well.
  if (job.isRollback) return false;
  return [...state.services.values()]
    .filter((one) => hlcOfStamp(one.generation) >= hlcOfStamp(job.generation) && one.isRollback)
    .some((one) => jobDependencies(state, one).some(({ service }) => service.id === job.id));
}

function orderFor(state: State, job: Service, taken: readonly Taken[]): JobRerunOrder {
  const earlier = isJobRerunDue(state, job) ? (rerunOrderOf(state, job)?.taken ?? []) : [];
  const stamps = new Map([...earlier, ...taken].map(({ volume, stamp }) => [volume, stamp]));
  return {
    generation: job.generation,
    firstEnd: firstJobSuccessAt(state, job),
    stamp: Math.max(...stamps.values()),
    taken: [...stamps].map(([volume, stamp]) => ({ volume, stamp })),
  };
}
