/** Keeps the success of a job with its data, through a removal or a restore (rule C67). */

import { writeJobSuccessClaim } from '../../../auction/jobs/finished.ts';
import { isRunOnceJob, runOnceSucceededAt, storeJobSuccess } from '../../../auction/jobs/once.ts';
import { wantedVersionClaims } from '../../../auction/slots/rollout-rows.ts';
import { jobAffectsVolume } from '../../../auction/standby/repeat-jobs.ts';
import type { DeployResult } from '../../../base/contract/results.ts';
import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { isBindPath } from '../../../base/formats/folder.ts';
import { STACK_LABEL } from '../../../base/formats/spec.ts';
import type { DeployCommand } from '../../../base/input.ts';
import type { State } from '../../../base/state.ts';
import { shortList } from '../../../base/text/few-of.ts';
import { shoalCommand } from '../../../base/text/shell-word.ts';
import { sameValue } from '../../../base/wire/same.ts';
import { loadObject, saveObject } from '../../../model/objects/store.ts';
import { type RemovedJob, removedJobsType } from '../../../model/objects/types/removed-jobs.ts';
import { stackServices } from '../../../model/services/find.ts';
import { isGlobal, readService, type Service } from '../../../model/services/read.ts';
import { dataCreatedAt, volumeExists } from '../../../model/volumes/home.ts';
import {
  allSourcesOf,
  anonymousUseOf,
  isVolumeOfSource,
  servicesUsingVolume,
  writtenVolumesOf,
} from '../../../model/volumes/of-slot.ts';
import { hasWon } from '../../../rows/records/claim.ts';
import { type Change, type ChangeStep, specsAfterChange } from '../../guards/change.ts';
import { addNotes } from '../../notes/findings.ts';

const NAME = 'all';

const removedJobs = (state: State): RemovedJob[] => loadObject(state, removedJobsType, NAME) ?? [];

const createdAt = (state: State, volume: string): number => Math.floor(dataCreatedAt(state, volume) ?? 0);

/** A volume that was deleted and made again lacks the job's work. */
const keptVolumes = (state: State, { volumes }: RemovedJob): string[] =>
  volumes.flatMap((one) =>
    volumeExists(state, one.name) && createdAt(state, one.name) === one.createdAt ? one.name : [],
  );

const writtenBy = (state: State, service: Service): string[] =>
  service.slots.flatMap((slot) => writtenVolumesOf(state, service, slot));

/** Lists the volumes with the job's work. One without known data may have written to any of its stack. */
function dataOfJob(state: State, job: Service): string[] {
  const members = job.stack === null ? [job] : stackServices(state, job.stack);
  const all = [...new Set(members.flatMap((one) => writtenBy(state, one)))].filter((name) =>
    volumeExists(state, name),
  );
  const own = all.filter((name) => jobAffectsVolume(state, job, name));
  const data = own.length > 0 ? own : all;
  // `down --volumes` asks for a fresh start, although it leaves the bind mounts.
  const named = data.filter((name) => !isBindPath(name));
  return named.length > 0 ? named : data;
}

/** Call this before the change is written, and the function that it returns afterwards. */
export function prepareRemovedJobs(state: State, { removed = [] }: Change): () => void {
  const jobs = removed.filter(({ spec }) => isRunOnceJob(spec) && !isGlobal(spec));
  const added = jobs.flatMap((job): RemovedJob[] => {
    const endedAt = runOnceSucceededAt(state, job);
    const volumes = dataOfJob(state, job).map((name) => ({ name, createdAt: createdAt(state, name) }));
    return endedAt === undefined ? [] : [{ service: job.ownName, endedAt, volumes }];
  });
  return () => {
    if (jobs.length === 0) return;
    const before = removedJobs(state);
    const others = before.filter(({ service }) => jobs.every(({ ownName }) => ownName !== service));
    const all = [...others, ...added].filter((one) => keptVolumes(state, one).length > 0);
    if (sameValue(all, before)) return;
    // A full row loses its oldest jobs.
    for (let from = 0; from <= all.length; from++)
      if (saveObject(state, removedJobsType, NAME, all.slice(from)) === null) break;
  };
}

/** True if the deploy mounts the volume, or a service that has stayed in the job's stack still has it. */
function isStillMounted(state: State, change: Change, job: ServiceSpec, volume: string): boolean {
  const stack = job.Labels?.[STACK_LABEL];
  const specs = specsAfterChange(state, change).filter(({ Labels }) => Labels?.[STACK_LABEL] === stack);
  if (specs.flatMap(allSourcesOf).some((source) => isVolumeOfSource(source, volume))) return true;
  // An anonymous volume belongs to a slot, and a service that is deployed again has new slots.
  return anonymousUseOf(state, volume) !== undefined && servicesUsingVolume(state, volume).length > 0;
}

/** Gives a job the success that a backup or its own removal has recorded. Call this once it is written. */
export function recallJobSuccess(
  state: State,
  { exact, succeededAt }: DeployCommand,
  change: Change,
  { held, spec }: ChangeStep,
  result: DeployResult,
): void {
  const saved = exact ? succeededAt?.[spec.Name] : undefined;
  if (!isRunOnceJob(spec)) {
    if (saved !== undefined) finishRestoredJob(state, result.id, saved);
    return;
  }
  if (exact) return storeJobSuccess(state, result.id, saved);
  const former = held ? undefined : removedJobs(state).find(({ service }) => service === spec.Name);
  const kept = former ? keptVolumes(state, former) : [];
  const volumes = kept.filter((volume) => isStillMounted(state, change, spec, volume));
  if (volumes.length === 0) return;
  storeJobSuccess(state, result.id, former?.endedAt);
  addNotes(result, 'skipped-job', [
    `${spec.Name} has already run on the data in ${shortList(volumes)}: to run it again, use \`${shoalCommand('update', '--force', spec.Name)}\``,
  ]);
}

/** A job runs again if the restore has not brought back a volume that it fills. */
function finishRestoredJob(state: State, id: string, endedAt: number): void {
  const job = readService(state.table, id);
  if (!job || job.schedule || !writtenBy(state, job).every((name) => volumeExists(state, name))) return;
  for (const slot of job.slots)
    if (!wantedVersionClaims(state, job, slot).some(({ body }) => hasWon(body)))
      writeJobSuccessClaim(state, job, slot, endedAt);
}
