/**
 * Offers own replicas to other hosts, once a changed label or a follower rules this host out, or their stack
 * is at another site (rules C40, C47, C63).
 */

import { emptyCandidate } from '../../auction/candidates/candidates.ts';
import { updateClaim } from '../../auction/claims/write.ts';
import { releaseClaim } from '../../auction/placement/auction.ts';
import { canBid } from '../../auction/placement/bid.ts';
import { constraintsOf, misplacedTasks } from '../../auction/placement/misplaced.ts';
import { preferredSite } from '../../auction/placement/stack-site.ts';
import { slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { claimsOfHost } from '../../membership/verdict/endpoints.ts';
import { unmetConstraint } from '../../model/services/constraints/parse.ts';
import { hasWon } from '../../rows/records/claim.ts';
import { isServiceSteady } from './movable.ts';
import { mustReturnToSite, noteHostDownTimes } from './site-return.ts';
import { isFollowerStranded, mustMoveForFollower } from './stranded.ts';

/** Called once a second. */
export function markTasksThatMustLeave(state: State): void {
  noteHostDownTimes(state);
  if (!canBid(state)) return;
  const sites = new Map<string, string | null>();
  for (const claim of claimsOfHost(state, state.self)) {
    const service = hasWon(claim.body) ? state.services.get(slotService(claim.row.id)) : undefined;
    if (!service) continue;
    if (isFollowerStranded(state, claim)) {
      releaseClaim(state, claim, { kind: 'unsuitable' });
      continue;
    }
    if (!sites.has(service.id)) sites.set(service.id, preferredSite(state, service));
    if (
      mustReturnToSite(state, service, claim, sites.get(service.id) ?? null) ||
      mustMoveForFollower(state, service, claim)
    ) {
      if (claim.body.placed !== 'leaves') updateClaim(state, claim, { placed: 'leaves' });
      continue;
    }
    if (constraintsOf(service).length === 0 && claim.body.placed !== 'leaves') continue;
    // The claims of an older agent lack this mark, and get it only where their host suits.
    if (unmetConstraint(emptyCandidate(state, state.self), constraintsOf(service)) === null) {
      if (claim.body.placed !== 'fits') updateClaim(state, claim, { placed: 'fits' });
      continue;
    }
    if (claim.body.placed === undefined) continue;
    const moving = misplacedTasks(state, service).filter(({ stays }) => stays === null);
    if (!moving.some((one) => one.claim === claim)) updateClaim(state, claim, { placed: 'fits' });
    else if (moving[0]?.claim === claim && isServiceSteady(state, service))
      updateClaim(state, claim, { placed: 'leaves' });
  }
}
