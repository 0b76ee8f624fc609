/**
 * Finds the version to which a task that takes no requests rolls back if it fails early. The task's claim
 * records it, on whatever host (rule D8).
 */

import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import type { Service } from '../../model/services/read.ts';
import { hasWon, isHealthy } from '../../rows/records/claim.ts';
import type { Generation } from '../../rows/records/generation.ts';
import { entriesOf } from '../../rows/records/table.ts';
import { replacementInSlot, takesNoRequests } from '../slots/no-requests.ts';

export function slotRollbackTarget(state: State, service: Service, slot: Slot): Generation | undefined {
  const claims = entriesOf(state.table, 'claim', slot);
  const old = claims.find(
    ({ row, body }) => row.group < service.generation && isHealthy(body) && !body.finished,
  );
  if (old) {
    const { needsData } = replacementInSlot(state, service, slot, state.self);
    return !needsData && takesNoRequests(state, service, slot) ? old.row.group : undefined;
  }
  const tries = claims.filter(
    ({ row, body }) => row.group === service.generation && (body.returnsTo || body.ran || hasWon(body)),
  );
  const to = tries[0]?.body.returnsTo;
  if (to === undefined) return undefined;
  // A host on which the new version has run for long enough has cleared the field.
  return tries.every(({ body }) => body.returnsTo === to) ? to : undefined;
}
