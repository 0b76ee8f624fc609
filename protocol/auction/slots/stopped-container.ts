/** Records in its claim which container a stopped task will start again (rule C70). */

import { STOPPED_LABEL } from '../../base/formats/labels.ts';
import { STOP_MODES } from '../../base/formats/stop.ts';
import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import type { Service } from '../../model/services/read.ts';
import {
  CLAIM_WITHOUT_CONTAINER,
  type ClaimBody,
  isClaimActive,
  isReleased,
  MAX_CLAIM_TERM,
} from '../../rows/records/claim.ts';
import { entriesOf } from '../../rows/records/table.ts';
import type { ClaimEntry } from '../claims/order.ts';
import { updateClaim } from '../claims/write.ts';
import { isWantedGeneration } from './rollout-rows.ts';
import { isSlotSpecified, type SlotView } from './slots.ts';

const nextTurn = ({ table }: State, slot: Slot): number =>
  1 +
  Math.max(0, ...entriesOf(table, 'claim', slot).map(({ body }) => (body.kept ?? body.resumed)?.turn ?? 0));

/**
 * Returns the record for a task that stops now. One that had no container yet keeps the record of its last
 * stop.
 */
export function stoppedContainerRecord(state: State, { row, body }: ClaimEntry): ClaimBody['kept'] {
  const { container, address, kept } = body;
  if (container === null) return kept;
  return { container, address, turn: Math.min(MAX_CLAIM_TERM, nextTurn(state, row.id)) };
}

/**
 * Returns the claim whose container has run last in this slot and waits to start again. A host that was away
 * may have an older one.
 */
export function stoppedContainerClaim(state: State, service: Service, slot: Slot): ClaimEntry | undefined {
  const claims = entriesOf(state.table, 'claim', slot);
  const isLatest = (turn: number): boolean =>
    claims.every(({ body }) => (body.kept?.turn ?? 0) <= turn && (body.resumed?.turn ?? 0) < turn);
  return claims
    .filter(
      ({ row, body }) =>
        body.kept && isLatest(body.kept.turn) && isWantedGeneration(state, service, slot, row.group),
    )
    .sort((a, b) => (a.row.origin < b.row.origin ? -1 : 1))[0];
}

/**
 * Drops this host's records of containers that will not start again. They then count as any other ended
 * container.
 */
export function dropStoppedRecords(state: State, service: Service, { slot, holder }: SlotView): void {
  for (const entry of entriesOf(state.table, 'claim', slot)) {
    if (entry.row.origin !== state.self) continue;
    // A task that is between two starts needs its container, whatever its version.
    if (!entry.body.kept || isClaimActive(entry.body)) {
      forgetRemovedContainers(state, entry);
      continue;
    }
    const stop = service.spec.Labels?.[STOPPED_LABEL] ?? STOP_MODES.kept;
    const isWanted = stop === STOP_MODES.kept && !service.schedule && isSlotSpecified(state, service, slot);
    const runsElsewhere = holder?.body.container && holder.row.origin !== state.self;
    const isRemoved = stop === STOP_MODES.removed && isReleased(entry.body);
    if (isRemoved) updateClaim(state, entry, { ...CLAIM_WITHOUT_CONTAINER, kept: undefined });
    else if (!isWanted || runsElsewhere || stoppedContainerClaim(state, service, slot) !== entry)
      updateClaim(state, entry, { kept: undefined });
  }
}

/** Takes the containers that a person has removed from those that the claim has set aside. */
function forgetRemovedContainers(state: State, entry: ClaimEntry): void {
  const { hasInventory, containers } = state.local;
  const left = entry.body.setAside?.filter((name) => !hasInventory || containers.has(name));
  if (left) updateClaim(state, entry, { setAside: left.length > 0 ? left : undefined });
}
