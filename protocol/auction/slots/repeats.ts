/**
 * Delays a job that must run again after a failover, until its data and its dependencies are ready
 * (rule J10).
 */

import type { Dependency } from '../../base/contract/services.ts';
import type { Slot } from '../../base/slot.ts';
import { type State, scheduleEvaluation } from '../../base/state.ts';
import { type Service, serviceIdOf } from '../../model/services/read.ts';
import { lastFailoverStamp, volumeHome } from '../../model/volumes/home.ts';
import { writtenVolumesOf } from '../../model/volumes/of-slot.ts';
import { type JobRerunOrder, rerunOrderOf } from '../../model/volumes/repeat.ts';
import { mustInstallStandby } from '../../model/volumes/volume-failover.ts';
import { hasWon, isHealthy } from '../../rows/records/claim.ts';
import { entriesOf } from '../../rows/records/table.ts';
import { claimStatus } from '../claims/status.ts';
import { wantedVersionClaims } from './rollout-rows.ts';

const LOOK_AGAIN_MS = 1_000;

interface Needed {
  dependency: Dependency;
  service: Service;
}

/** Lists what a job depends on, also through other services such as a connection pool. */
export function jobDependencies(state: State, job: Service): Needed[] {
  const needed: Needed[] = [];
  const seen = new Set([job]);
  // The loop also visits the services that are added meanwhile.
  for (const { dependsOn } of seen)
    for (const dependency of dependsOn) {
      const service = state.services.get(serviceIdOf(state.table, dependency.service) ?? '');
      if (!service || service.id === job.id || service.schedule) continue;
      needed.push({ dependency, service });
      seen.add(service);
    }
  return needed;
}

export const slotsThatWrite = (state: State, service: Service, volume: string): Slot[] =>
  service.slots.filter((slot) => writtenVolumesOf(state, service, slot).includes(volume));

/** Returns the order to run the job again after a failover, if this slot has not carried it out yet. */
export function dueJobRerun(state: State, job: Service, slot: Slot): JobRerunOrder | undefined {
  const repeat = rerunOrderOf(state, job);
  return repeat && !wantedVersionClaims(state, job, slot).some(({ body }) => body.finished)
    ? repeat
    : undefined;
}

export function rerunWaitsFor(state: State, job: Service, slot: Slot): Dependency | undefined {
  const repeat = dueJobRerun(state, job, slot);
  if (!repeat) return undefined;
  const unmet = jobDependencies(state, job).find(
    (needed) =>
      !isMet(state, needed.dependency) || !repeat.taken.every((one) => isOnNewData(state, needed, one)),
  );
  if (unmet) scheduleEvaluation(state, job.id, state.now + LOOK_AGAIN_MS);
  return unmet?.dependency;
}

function isMet(state: State, { service, condition, required }: Dependency): boolean {
  const standing = state.order.statuses.get(service);
  return !standing || standing[condition] || (!required && standing.hasFailed);
}

/**
 * The task on the former primary may still meet the condition, and the job would then change the wrong data.
 */
function isOnNewData(
  state: State,
  { dependency, service }: Needed,
  { volume, stamp }: JobRerunOrder['taken'][number],
): boolean {
  if (dependency.condition === 'service_completed_successfully') return true;
  const home = volumeHome(state, volume);
  const isInstalled =
    home !== null && lastFailoverStamp(state, volume) >= stamp && !mustInstallStandby(state, volume, home);
  const isReady = (slot: Slot): boolean =>
    entriesOf(state.table, 'claim', slot).some((claim) => {
      const { finished } = claim.body;
      const isFarEnough = dependency.condition === 'service_healthy' ? isHealthy : hasWon;
      const isUp =
        isFarEnough(claim.body) && claim.body.container !== null && claimStatus(state, claim).counts;
      return finished || (claim.row.origin === home && isUp);
    });
  return slotsThatWrite(state, service, volume).every((slot) => isInstalled && isReady(slot));
}
