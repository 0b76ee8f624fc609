/** How much memory a task needs, and whether a host has it. This orders hosts, and never refuses a task (rule C66). */

import { hash32 } from '../../base/random.ts';
import { slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import type { ClaimBody } from '../../rows/records/claim.ts';
import type { Entry } from '../../rows/records/kind.ts';
import { entriesOfService } from '../../rows/records/table.ts';
import type { Candidate, Item } from './filters/filter.ts';

/** Returns the figure of the claim's present container. That of an earlier one only tells what the service needs. */
export const measuredUseOf = ({ usedBytes, usedBy, containerId }: ClaimBody): number | undefined =>
  usedBy !== undefined && containerId !== null && usedBy === hash32(containerId) ? usedBytes : undefined;

/** True if the host's load shows this task. Hosts of 0.5 measure nothing, so a container that they have started counts. */
export const isInLoad = (body: ClaimBody): boolean =>
  measuredUseOf(body) !== undefined || (!body.keepsSpread && body.containerId !== null);

/** The table makes a new list whenever a row of the service changes. */
const largestUses = new WeakMap<readonly Entry[], number>();

/** Returns the largest figure among the service's claims, of any version and host, or else the task's reservation. */
export function needOf({ table }: State, { slot, memoryBytes }: Pick<Item, 'slot' | 'memoryBytes'>): number {
  const entries = entriesOfService(table, slotService(slot));
  let largest = largestUses.get(entries);
  if (largest === undefined) {
    largest = 0;
    for (const { row, body } of entries)
      if (row.kind === 'claim') largest = Math.max(largest, (body as ClaimBody).usedBytes ?? 0);
    largestUses.set(entries, largest);
  }
  return largest || memoryBytes;
}

/** True if the host would keep its spare memory with this task, and with those that must run beside it. */
export function hasMemoryFor(host: Candidate, item: Item): boolean {
  const takesOwnPlace = host.slots.has(item.slot) && (item.endsFormer || host.handsOver?.(item.slot));
  let needed = takesOwnPlace ? 0 : host.needOf(item);
  for (const follower of item.followers ?? [])
    if (!host.slots.has(follower.slot)) needed += host.needOf(follower);
  return needed < host.headroomBytes;
}
