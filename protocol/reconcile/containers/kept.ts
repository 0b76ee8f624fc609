/**
 * Keeps the last ended containers of each slot on this host, so that their logs can be read. They are removed
 * with their service, when their version leaves its history, or when the host's disk gets tight (rule C19).
 */

import { ownClaim } from '../../auction/claims/write.ts';
import type { ObservedContainer } from '../../base/engine.ts';
import { STOPPED_LABEL } from '../../base/formats/labels.ts';
import { STOP_MODES } from '../../base/formats/stop.ts';
import type { DiskFullness } from '../../base/load.ts';
import { slotService, splitClaimId } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { hasWon } from '../../rows/records/claim.ts';

export const MAX_RETAINED_PER_SLOT = 5;

/**
 * Names of the ended containers that stay. Slots are read from the containers' labels, so this works after
 * any restart.
 */
export function containersKeptForLogs(state: State): Set<string> {
  const ended = [...state.local.containers.values()].filter(
    (one) => one.state === 'exited' && mayKeepForLogs(state, one),
  );
  const bySlot = Map.groupBy(ended, ({ claim }) => splitClaimId(claim).slot);
  const kept = [...bySlot.values()].flatMap((all) => all.sort(latestFirst).slice(0, MAX_RETAINED_PER_SLOT));
  const needed = ended.filter((one) => isKeptForFiles(state, one));
  return new Set([...kept, ...needed].map(({ name }) => name));
}

/**
 * True if this container is to stay for its logs once it has ended. One of a version no longer in the history
 * does not, since it would block the removal of its image.
 */
export function mayKeepForLogs(state: State, container: ObservedContainer): boolean {
  const { claim } = container;
  const { services, membership, config } = state;
  const service = services.get(slotService(claim));
  if (service?.spec.Labels?.[STOPPED_LABEL] === STOP_MODES.removed) return false;
  if (service && isKeptForFiles(state, container)) return true;
  const isKnown = service !== undefined && splitClaimId(claim).generation >= service.keptFrom;
  return isKnown && !isDiskTight(membership.load.disk, config.tunables);
}

/** A task or a person will need the files of this container, however tight the disk is (rule C70). */
function isKeptForFiles(state: State, { claim, name }: ObservedContainer): boolean {
  const body = ownClaim(state, splitClaimId(claim))?.body;
  if (!body || !(body.kept || hasWon(body))) return false;
  return body.kept?.container === name || (body.setAside?.includes(name) ?? false);
}

export const isDiskTight = (
  disk: DiskFullness | undefined,
  { diskTightMille }: { diskTightMille: number },
): boolean => (disk?.usedMille ?? 0) >= diskTightMille;

/** Containers that ended at the same moment are sorted by name, so that the order is always the same. */
const latestFirst = (a: ObservedContainer, b: ObservedContainer): number =>
  (b.endedAt ?? 0) - (a.endedAt ?? 0) || (a.name > b.name ? -1 : 1);
