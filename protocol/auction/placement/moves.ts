/**
 * Reads from claims which tasks move to even out the hosts (rule C41). The holder offers its task to one
 * host, which starts a second container. The holder stays the holder until it releases its claim, so it can
 * take the offer back at any time.
 */

import type { ReasonOf } from '../../base/reasons/reason.ts';
import type { State } from '../../base/state.ts';
import { highestStartedTerm, isHealthy } from '../../rows/records/claim.ts';
import { entryOf } from '../../rows/records/table.ts';
import type { ClaimEntry } from '../claims/order.ts';

export const moveOfferIn = ({ body }: ClaimEntry): ReasonOf<'offered'> | undefined =>
  isHealthy(body) && body.reason?.kind === 'offered' ? body.reason : undefined;

/**
 * Returns the claim with which the other host has accepted the holder's offer. That claim may have failed
 * since.
 */
export function offerSuccessor({ table }: State, holder: ClaimEntry): ClaimEntry | undefined {
  const offer = moveOfferIn(holder);
  const claim = offer && entryOf(table, 'claim', holder.row.id, holder.row.group, offer.to);
  return offer && claim && highestStartedTerm(claim.body) >= offer.term ? claim : undefined;
}
