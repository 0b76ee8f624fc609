import type { HostId } from '../../base/identity.ts';
import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import type { Service } from '../../model/services/read.ts';
import { orderDependsOnListening } from '../../model/services/update-policy.ts';
import { inheritsAnonymousVolumes } from '../../model/volumes/inherited.ts';
import { replacementOf, type TaskReplacement } from '../../model/volumes/replacement.ts';
import { hasWon } from '../../rows/records/claim.ts';
import { entriesOf } from '../../rows/records/table.ts';

/**
 * True if the slot's task is known to take no requests, and so stops before its successor starts (rule C58).
 */
export function takesNoRequests({ table }: State, service: Service, slot: Slot): boolean {
  const claims = entriesOf(table, 'claim', slot);
  if (!claims.some(({ body }) => body.hasNoPorts) || !orderDependsOnListening(service)) return false;
  return !claims.some(({ body }) => hasWon(body) && body.listening);
}

/**
 * Says whether the slot's old task stops before the new one starts. With `host`, only anonymous volumes on
 * that host count.
 */
export const replacementInSlot = (
  state: State,
  service: Service,
  slot: Slot,
  host?: HostId,
): TaskReplacement =>
  replacementOf(service, inheritsAnonymousVolumes(state, slot, host), takesNoRequests(state, service, slot));
