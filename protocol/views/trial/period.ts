/** The ten minutes after a deploy, in which failures are held against the release (rule C59). */

import type { State } from '../../base/state.ts';
import { hlcOfStamp, type Millis } from '../../base/time.ts';
import { clampToPast } from '../../membership/verdict/past.ts';
import { serviceChangedAt } from '../../model/services/auto-release.ts';
import { isOneOff, isStopped, type Service } from '../../model/services/read.ts';
import type { RolloutBody } from '../../rows/records/rollout.ts';
import { entriesOf } from '../../rows/records/table.ts';

interface TrialPeriod {
  from: Millis;
  until: Millis;
  /** true if no host has recorded the end of the deploy */
  isEstimated: boolean;
}

/** No host records the end of a first deploy, so it counts as ended after this share of the trial. */
const FIRST_DEPLOY_SHARE = 0.1;

/** Returns what the hosts have written about the present version's update. */
export const currentRolloutRows = (state: State, { id, generation }: Service): RolloutBody[] =>
  entriesOf(state.table, 'rollout', id)
    .map(({ body }) => body)
    .filter((body) => body.generation === generation);

export function trialPeriodOf(state: State, service: Service): TrialPeriod | undefined {
  if (service.back || service.schedule || isOneOff(service) || isStopped(service)) return undefined;
  const { trialMs } = state.config.tunables;
  const deployedAt = clampToPast(
    state,
    serviceChangedAt(state.table, service.id, hlcOfStamp(service.generation)),
  );
  const ends = currentRolloutRows(state, service)
    .flatMap(({ completedAt }) => completedAt ?? [])
    .map((at) => clampToPast(state, at));
  const from = ends.length > 0 ? Math.min(...ends) : deployedAt + FIRST_DEPLOY_SHARE * trialMs;
  // A clock that was never set must not make the trial last for years.
  return from > state.wall + trialMs
    ? undefined
    : { from, until: from + trialMs, isEstimated: ends.length === 0 };
}

/** Returns the end of the trial, or undefined if the service is not on trial. */
export function trialEndOf(state: State, service: Service): Millis | undefined {
  const period = trialPeriodOf(state, service);
  return period && state.wall < period.until ? period.until : undefined;
}
