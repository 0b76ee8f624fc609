/** Recognizes an update to other mounts that some replicas have made, and others have not (rule D20). */

import { mayHaveStarted } from '../../auction/slots/fallback.ts';
import { generationRolledBackTo, updateFailures } from '../../auction/slots/rollout-rows.ts';
import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { isGlobal, type Service } from '../../model/services/read.ts';
import { hasWon } from '../../rows/records/claim.ts';
import { entriesOf, entriesOfService } from '../../rows/records/table.ts';

/** Divides the slots by the version whose volumes have their latest writes. */
export interface HalfSwitch {
  switched: Slot[];
  left: Slot[];
}

/** It reads all claims, since a task keeps its writes while it restarts, or while its host is away. */
function hasSwitched(state: State, service: Service, slot: Slot): boolean {
  const claims = entriesOf(state.table, 'claim', slot);
  const isOldRunning = claims.some(({ row, body }) => row.group < service.generation && hasWon(body));
  if (isOldRunning || generationRolledBackTo(state, service, slot) !== null) return false;
  return claims.some(({ row, body }) => row.group === service.generation && mayHaveStarted(body));
}

/** A replica that the update has added, and that has failed, has data in neither version. */
const isFailedAddition = (state: State, service: Service, slot: Slot): boolean =>
  updateFailures(state, service).slots.has(slot) &&
  entriesOf(state.table, 'claim', slot).every(({ row }) => row.group === service.generation);

function slotsOf({ table }: State, { id, spec, slots }: Service): readonly Slot[] {
  if (!isGlobal(spec)) return slots;
  const claims = entriesOfService(table, id).filter(({ row }) => row.kind === 'claim');
  return [...new Set(claims.map(({ row }) => row.id))];
}

/** Returns null if all slots are on the same side. */
export function divideSlots(state: State, service: Service): HalfSwitch | null {
  const slots = slotsOf(state, service).filter((slot) => !isFailedAddition(state, service, slot));
  const switched = slots.filter((slot) => hasSwitched(state, service, slot));
  const left = slots.filter((slot) => !switched.includes(slot));
  return switched.length > 0 && left.length > 0 ? { switched, left } : null;
}
