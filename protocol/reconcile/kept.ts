/**
 * Keeps the last ended container of each slot on this host, so that its logs can be read. A kept container is
 * removed when a later one of its slot has ended, when its service is removed, or when the host's disk gets
 * tight (rule C19).
 */
import type { ObservedContainer } from '../engine.ts';
import type { Disk } from '../load.ts';
import { type Slot, slotService, splitClaimId } from '../slot.ts';
import type { State } from '../state.ts';

/**
 * Names of the ended containers that stay. Slots are read from the containers' labels, so this works after
 * any restart.
 */
export function keptContainers(state: State): Set<string> {
  const last = new Map<Slot, ObservedContainer>();
  for (const container of state.local.containers.values()) {
    if (container.state !== 'exited' || !mayKeep(state, container)) continue;
    const { slot } = splitClaimId(container.claim);
    const other = last.get(slot);
    if (!other || endedLater(container, other)) last.set(slot, container);
  }
  return new Set([...last.values()].map(({ name }) => name));
}

/** Returns true if this container is to stay for its output once it has ended. */
export const mayKeep = ({ services, membership, config }: State, { claim }: ObservedContainer): boolean =>
  services.has(slotService(claim)) && !isTight(membership.load.disk, config.tunables);

export const isTight = (disk: Disk | undefined, { diskTightMille }: { diskTightMille: number }): boolean =>
  (disk?.usedMille ?? 0) >= diskTightMille;

/**
 * Returns true if `one` ended later. Of two that ended at the same moment, the names decide, so that the order is always the
 * same.
 */
function endedLater(one: ObservedContainer, other: ObservedContainer): boolean {
  const laterMs = (one.endedAt ?? 0) - (other.endedAt ?? 0);
  return laterMs === 0 ? one.name > other.name : laterMs > 0;
}
