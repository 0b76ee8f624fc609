/**
 * Keeps the last ended containers of each slot on this host, so that their logs can be read. They are removed with their
 * service, when their version leaves its history, or when the host's disk gets tight (rule C19).
 */
import type { ObservedContainer } from '../../base/engine.ts';
import type { Disk } from '../../base/load.ts';
import { slotService, splitClaimId } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';

export const KEPT_CONTAINERS = 5;

/**
 * Names of the ended containers that stay. Slots are read from the containers' labels, so this works after
 * any restart.
 */
export function keptContainers(state: State): Set<string> {
  const ended = [...state.local.containers.values()].filter(
    (one) => one.state === 'exited' && mayKeep(state, one),
  );
  const bySlot = Map.groupBy(ended, ({ claim }) => splitClaimId(claim).slot);
  const kept = [...bySlot.values()].flatMap((all) => all.sort(latestFirst).slice(0, KEPT_CONTAINERS));
  return new Set(kept.map(({ name }) => name));
}

/** Returns true if this container is to stay for its output once it has ended. One of a forgotten version would hold its image back. */
export function mayKeep({ services, membership, config }: State, { claim }: ObservedContainer): boolean {
  const service = services.get(slotService(claim));
  const isKnown = service !== undefined && splitClaimId(claim).generation >= service.keptFrom;
  return isKnown && !isTight(membership.load.disk, config.tunables);
}

export const isTight = (disk: Disk | undefined, { diskTightMille }: { diskTightMille: number }): boolean =>
  (disk?.usedMille ?? 0) >= diskTightMille;

/** Containers that ended at the same moment are sorted by name, so that the order is always the same. */
const latestFirst = (a: ObservedContainer, b: ObservedContainer): number =>
  (b.endedAt ?? 0) - (a.endedAt ?? 0) || (a.name > b.name ? -1 : 1);
