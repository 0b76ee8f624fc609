/**
 * How much memory a task needs, and whether a host has it. This orders hosts, and refuses only a replica that
 * `autoscale` has added (rules C66, U21).
 */

import { hash32 } from '../../base/random.ts';
import { slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import type { ClaimBody } from '../../rows/records/claim.ts';
import type { RowEntry } from '../../rows/records/kind.ts';
import { entriesOfService } from '../../rows/records/table.ts';
import type { Candidate, TaskRequest } from '../filters/filter.ts';

/**
 * Returns the measured memory use of the claim's present container. Undefined if the figure is from an
 * earlier container.
 */
export const measuredMemory = ({ usedBytes, usedBy, containerId }: ClaimBody): number | undefined =>
  usedBy !== undefined && containerId !== null && usedBy === hash32(containerId) ? usedBytes : undefined;

/**
 * True if the host's load shows this task. A claim without `keepsSpread` may never have been measured, so its
 * container counts.
 */
export const isInMeasuredLoad = (body: ClaimBody): boolean =>
  measuredMemory(body) !== undefined || (!body.keepsSpread && body.containerId !== null);

/**
 * A cache, keyed by the service's list of entries. The table creates a new list whenever a row of the service
 * changes.
 */
const largestUses = new WeakMap<readonly RowEntry[], { ofAll: number; withoutCache: number }>();

/**
 * Returns the largest measured memory use among the service's claims, of any version and host, or else the
 * task's reservation. Figures from release 0.6, which include the page cache, count only until one task is
 * measured again.
 */
export function expectedMemory(
  state: State,
  { slot, memoryBytes }: Pick<TaskRequest, 'slot' | 'memoryBytes'>,
): number {
  const entries = entriesOfService(state.table, slotService(slot));
  let largest = largestUses.get(entries);
  if (largest === undefined) {
    largest = { ofAll: 0, withoutCache: 0 };
    for (const { row, body } of entries) {
      if (row.kind !== 'claim') continue;
      const { usedBytes = 0, excludesCache } = body as ClaimBody;
      largest.ofAll = Math.max(largest.ofAll, usedBytes);
      if (excludesCache) largest.withoutCache = Math.max(largest.withoutCache, usedBytes);
    }
    largestUses.set(entries, largest);
  }
  return largest.withoutCache || largest.ofAll || memoryBytes;
}

/** True if the host would keep its spare memory with this task, and with those that must run beside it. */
export function hasMemoryFor(host: Candidate, item: TaskRequest): boolean {
  const takesOwnPlace = host.slots.has(item.slot) && (item.endsFormer || host.handsOver?.(item.slot));
  let needed = takesOwnPlace ? 0 : host.needOf(item);
  for (const follower of item.followers ?? [])
    if (!host.slots.has(follower.slot)) needed += host.needOf(follower);
  return needed < host.headroomBytes;
}
