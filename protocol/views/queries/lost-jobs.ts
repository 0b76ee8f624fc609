/**
 * Tells what becomes of finished jobs when older data comes back, by a failover, an undo or a restore
 * (rule J10).
 */

import { claimText, taskFailureText } from '../../auction/claims/texts.ts';
import { jobsMissingFromData, type VolumeRewind } from '../../auction/standby/older-data.ts';
import { currentJobRuns, isJobRerunDue, jobAffectsVolume } from '../../auction/standby/repeat-jobs.ts';
import { hasEndedBadly } from '../../auction/start-order/awaited.ts';
import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { type Hlc, hlcWall, type Millis } from '../../base/time.ts';
import { isOneOff, type Service } from '../../model/services/read.ts';
import { servicesUsingVolume } from '../../model/volumes/of-slot.ts';
import { claimEndedAt, mayLackJobWork, rerunOrderOf } from '../../model/volumes/repeat.ts';
import { newerValueWarnings } from './newer-values.ts';

interface Loss {
  volumes: readonly string[];
  /** the moment of the data that has come back; null: not known */
  since: Millis | null;
  /** the stamp of the failover; a restore has none */
  stamp?: Hlc | undefined;
}

interface LostJobs {
  /** these run again, or wait for their dependencies to do so */
  repeating: string[];
  repeated: string[];
  /** these ran again and failed; `why` ends with their last line of output */
  failed: { job: string; why: string; command: string }[];
  /** the data may lack the work of these, and only `command` runs them again */
  named: { job: string; command: string; text: string }[];
}

export function jobsAfterDataLoss(state: State, loss: Loss): LostJobs {
  const found: LostJobs = { repeating: [], repeated: [], failed: [], named: [] };
  for (const service of servicesNear(state, loss.volumes)) {
    const job = service.name;
    const command = shoalCommand('update', '--force', job);
    if (isRepeatedFor(state, service, loss)) {
      const why = whyFailed(state, service);
      if (why !== null) found.failed.push({ job, why, command });
      else if (isJobRerunDue(state, service)) found.repeating.push(job);
      else found.repeated.push(job);
    } else if (isWorkMissing(state, service, loss)) {
      const text = `the data may lack the work of the job ${job}: \`${command}\` runs it again`;
      found.named.push({ job, command, text });
    }
  }
  return found;
}

/** Warns, before an undo or a restore, of the jobs, secrets and variables that are newer than the data. */
export const olderDataWarnings = (state: State, data: readonly VolumeRewind[]): string[] => [
  ...jobsMissingFromData(state, data)
    .map(({ name }) => name)
    .sort()
    .map(
      (job) =>
        `that data is from before the job ${job} ran, so the services may fail until you run \`${shoalCommand('update', '--force', job)}\``,
    ),
  ...newerValueWarnings(state, data),
];

/** Many files leave `depends_on` out, so any job of the stack may have worked on its volumes. */
function servicesNear(state: State, volumes: readonly string[]): Service[] {
  const stacks = volumes
    .flatMap((volume) => servicesUsingVolume(state, volume))
    .flatMap(({ stack }) => stack ?? []);
  return [...state.services.values()]
    .filter((one) => !one.schedule && !isOneOff(one))
    .filter(
      (one) =>
        stacks.includes(one.stack ?? '') || volumes.some((volume) => jobAffectsVolume(state, one, volume)),
    )
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

function isRepeatedFor(state: State, job: Service, { volumes, stamp }: Loss): boolean {
  const taken = rerunOrderOf(state, job)?.taken ?? [];
  return stamp !== undefined && taken.some((one) => volumes.includes(one.volume) && one.stamp >= stamp);
}

function isWorkMissing(state: State, job: Service, { since, stamp }: Loss): boolean {
  const lostAt = stamp === undefined ? Number.POSITIVE_INFINITY : hlcWall(stamp);
  // A restore takes back the order to repeat a job.
  if (stamp === undefined && isJobRerunDue(state, job)) return true;
  return currentJobRuns(state, job).some(
    (run) => mayLackJobWork(run, since ?? 0) && claimEndedAt(run) <= lostAt,
  );
}

function whyFailed(state: State, job: Service): string | null {
  const runs = currentJobRuns(state, job);
  const ended = runs.find(hasEndedBadly);
  if (ended) return claimText(state, ended) ?? `exited with code ${ended.exitCode}`;
  if (!isJobRerunDue(state, job)) return null;
  const stamp = rerunOrderOf(state, job)?.stamp;
  const failure = runs.find(({ repeats, lastFailure }) => repeats === stamp && lastFailure)?.lastFailure;
  return failure ? taskFailureText(state, failure) : null;
}
