/** Tells what the next release of a service still waits for (rule C27). */

import type { DependsOnCondition } from '../../base/contract/services.ts';
import type { State } from '../../base/state.ts';
import { hlcOfStamp, hlcWall } from '../../base/time.ts';
import { type Service, serviceIdOf } from '../../model/services/read.ts';
import type { NextRelease } from '../../model/services/releases/next.ts';
import type { AwaitedDependency } from '../../model/services/releases/record.ts';
import { hasBegun } from '../../model/services/releases/record.ts';
import { type ClaimBody, hasWon, isHealthy } from '../../rows/records/claim.ts';
import type { ClaimEntry } from '../claims/order.ts';
import { claimStatus } from '../claims/status.ts';
import { hasRolledBackSlot, wantedVersionClaims } from '../slots/rollout-rows.ts';
import { specifiedSlots } from '../slots/slots.ts';
import { isProvenHealthy } from './unchecked.ts';

export interface UnmetDependency extends AwaitedDependency {
  /** the awaited release has failed for good, so only an operator can end the wait */
  hasFailed: boolean;
}

/** Returns the first dependency whose new release does not meet its condition yet, or null. */
export function unmetDependency(
  state: State,
  next: NextRelease,
  skipped?: ReadonlySet<string>,
): UnmetDependency | null {
  for (const awaited of next.awaits) {
    if (skipped?.has(awaited.service)) continue;
    const other = state.services.get(serviceIdOf(state.table, awaited.service) ?? '');
    // No service waits for a removed one (rule C25).
    const outcome = other ? outcomeOf(state, other, awaited, next) : 'met';
    if (outcome === 'met' || (!awaited.required && outcome !== 'open')) continue;
    return { ...awaited, hasFailed: outcome === 'failed' };
  }
  return null;
}

/** `failing`: a task has failed and is tried again. */
type Outcome = 'met' | 'open' | 'failing' | 'failed';

function outcomeOf(state: State, other: Service, awaited: AwaitedDependency, next: NextRelease): Outcome {
  const stamp = hlcOfStamp(other.generation);
  if (other.next?.spec) return 'open';
  // A migration that an operator has taken back has not prepared the way for this release.
  const isTakenBack = other.isRollback && !other.back && hlcWall(stamp) > hlcWall(next.stamp);
  const isDropped = other.releases.some(
    (one) => one.stamp >= awaited.since && !hasBegun(one) && one.id <= next.id && stamp < awaited.since,
  );
  const isUndone = other.back !== undefined && other.back.id > next.id;
  if (isTakenBack || isDropped || isUndone) return 'failed';
  // The awaited release has not arrived here yet.
  if (stamp < awaited.since) return 'open';
  if (hasRolledBackSlot(state, other)) return 'failed';
  if (other.schedule) return 'met';
  const claims = specifiedSlots(state, other).map((slot) => wantedVersionClaims(state, other, slot));
  const meets = (ofSlot: ClaimEntry[]): boolean =>
    ofSlot.some((claim) => isMet(state, claim, awaited.condition));
  const isAll = awaited.condition === 'service_completed_successfully' || claims.length === 0;
  if (isAll ? claims.every(meets) : claims.some(meets)) return 'met';
  if (claims.flat().some(({ body }) => hasEndedBadly(body))) return 'failed';
  return claims.flat().some(({ body }) => body.lastFailure) ? 'failing' : 'open';
}

function isMet(state: State, claim: ClaimEntry, condition: DependsOnCondition): boolean {
  const { finished, exitCode, run, container } = claim.body;
  if (condition === 'service_completed_successfully') return finished && exitCode === 0;
  if (finished) return condition === 'service_started';
  const isUp =
    condition === 'service_healthy'
      ? isHealthy({ run }) && isProvenHealthy(state, claim)
      : hasWon({ run }) && container !== null;
  return isUp && claimStatus(state, claim).counts;
}

export const hasEndedBadly = ({ finished, exitCode }: ClaimBody): boolean => finished && exitCode !== 0;
