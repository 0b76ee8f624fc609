/** Recognizes a switch of volumes that no host can take, while the old task outdates its copy (rule D20). */

import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { hostName } from '../../membership/verdict/view.ts';
import type { Service } from '../../model/services/read.ts';
import type { ClaimBody } from '../../rows/records/claim.ts';
import { entriesOfService } from '../../rows/records/table.ts';
import { candidatesOf, eligibleHosts, placementRequest } from '../candidates/candidates.ts';
import { filterRefusal } from '../filters/index.ts';
import { mayHaveStarted, outdatesCopy } from '../slots/fallback.ts';
import { rolloutAllows } from '../slots/rollout-rows.ts';
import type { SlotView } from '../slots/slots.ts';
import { taskName } from '../slots/task-name.ts';

/** Such a switch fails after this time. */
export const MAX_HOSTLESS_MS = 30_000;

/** A rollback would hide what the other slots have written to their new volumes. */
const hasBegunElsewhere = ({ table }: State, { id, generation }: Service, slot: Slot): boolean =>
  entriesOfService(table, id)
    .filter(({ row }) => row.kind === 'claim' && row.group === generation && row.id !== slot)
    .some(({ body }) => mayHaveStarted(body as ClaimBody));

export function isHostlessSwitch(state: State, service: Service, { slot, holder, older }: SlotView): boolean {
  if (holder || older.length === 0 || !service.fallback || !rolloutAllows(state, service, slot)) return false;
  if (!outdatesCopy(state, service, service.fallback) || hasBegunElsewhere(state, service, slot))
    return false;
  return eligibleHosts(state, service, slot, 'pause').length === 0;
}

/** Gives the reason of a host that has the new volume, or else says where that volume is. */
export function hostlessSwitchText(state: State, service: Service, slot: Slot): string {
  const item = placementRequest(state, service, slot);
  const refusals = candidatesOf(state).flatMap((candidate) => {
    const refusal = filterRefusal(candidate, item, 'pause');
    return refusal ? { ...refusal, host: hostName(state, candidate.host) } : [];
  });
  const ofHome = refusals.find(({ filter }) => filter !== 'data');
  const reason = ofHome ? `${ofHome.host}: ${ofHome.reason}` : (refusals[0]?.reason ?? 'no host is up');
  return `${taskName(state, slot)} found no host for ${MAX_HOSTLESS_MS / 1000} s (${reason})`;
}
