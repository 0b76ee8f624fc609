/** Finds the success of a job with `runs: once`, which also counts for its later versions (rule C67). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { RUN_POLICY_LABEL } from '../../base/formats/labels.ts';
import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { hlcOfStamp } from '../../base/time.ts';
import { isGlobal, type Service } from '../../model/services/read.ts';
import { fieldGroupRow } from '../../model/services/rows.ts';
import { writeGroup } from '../../model/services/write.ts';
import { claimEndedAt, hasClaimSucceeded } from '../../model/volumes/repeat.ts';
import { entriesOf } from '../../rows/records/table.ts';
import { type ClaimEntry, compareClaims } from '../claims/order.ts';
import { wantedVersionClaims } from '../slots/rollout-rows.ts';
import { specifiedSlots } from '../slots/slots.ts';

/**
 * The field group that stores the generation which `update --force` has replaced. Writing a `Former.` group
 * causes neither a release nor an event.
 */
const FORCED_GROUP = 'Former.forced';
/**
 * The field group that stores when the job succeeded, in Unix ms. It is for jobs restored, cloned or scaled
 * since, whose claims may not show the success.
 */
const SUCCEEDED_GROUP = 'Former.succeeded';

export const isRunOnceJob = ({ Labels }: ServiceSpec): boolean => Labels?.[RUN_POLICY_LABEL] === 'once';

/** Returns the best record of a success in this slot since the last `update --force`, of whatever version. */
export function successClaimIn({ table }: State, job: Service, slot: Slot): ClaimEntry | undefined {
  const forced = fieldGroupRow(table, job.id, FORCED_GROUP)?.body.value;
  const after = typeof forced === 'string' ? hlcOfStamp(forced) : 0;
  return entriesOf(table, 'claim', slot)
    .filter(({ row, body }) => hasClaimSucceeded(body) && hlcOfStamp(row.group) > after)
    .sort(compareClaims)[0];
}

/**
 * Returns the success that is stored with the service, and the host that has stored it. Each host of a global
 * job needs its own.
 */
export function storedJobSuccess({ table }: State, job: Service, spec = job.spec) {
  if (!isRunOnceJob(spec) || isGlobal(spec)) return undefined;
  const entry = fieldGroupRow(table, job.id, SUCCEEDED_GROUP);
  const endedAt = entry?.body.value;
  return entry && typeof endedAt === 'number' ? { endedAt, host: entry.row.origin } : undefined;
}

/** Returns when a `runs: once` job succeeded. Undefined if a new version with `spec` would run again. */
export function runOnceSucceededAt(state: State, job: Service, spec = job.spec): number | undefined {
  if (!isRunOnceJob(spec)) return undefined;
  const slots = specifiedSlots(state, job);
  const successes = slots.flatMap((slot) => successClaimIn(state, job, slot) ?? []);
  if (slots.length === 0 || successes.length < slots.length)
    return storedJobSuccess(state, job, spec)?.endedAt;
  return Math.floor(Math.max(...successes.map(({ body }) => claimEndedAt(body))));
}

/** Returns when the wanted version of any job succeeded in all its slots, or the success of `runs: once`. */
export function jobSucceededAt(state: State, job: Service): number | undefined {
  if (isRunOnceJob(job.spec)) return runOnceSucceededAt(state, job);
  const successes = job.slots.flatMap(
    (slot) => wantedVersionClaims(state, job, slot).find(({ body }) => hasClaimSucceeded(body)) ?? [],
  );
  if (successes.length === 0 || successes.length < job.slots.length) return undefined;
  return Math.floor(Math.max(...successes.map(({ body }) => claimEndedAt(body))));
}

export const isRunOnceJobDone = (state: State, job: Service, spec = job.spec): boolean =>
  runOnceSucceededAt(state, job, spec) !== undefined;

export function storeJobSuccess(state: State, id: string, endedAt: number | undefined): void {
  if (endedAt !== undefined) writeGroup(state, id, SUCCEEDED_GROUP, endedAt);
}

/** Lets the next version of the job run. */
export function forgetJobSuccess(state: State, job: Service): void {
  writeGroup(state, job.id, FORCED_GROUP, job.generation);
  writeGroup(state, job.id, SUCCEEDED_GROUP, null);
}
