/**
 * Replaces containers whose address is not in the host's block, one after the other. A host may lose its
 * block to another one, or get its first one while containers run. The old container serves until the new one
 * does; if both need the same port of the host, the old one stops first.
 */

import type { ClaimWork } from '../../auction/claims/work.ts';
import { ownClaim } from '../../auction/claims/write.ts';
import { mayStartGeneration } from '../../auction/slots/rollout-rows.ts';
import { type IpBlock, ipBlockOf } from '../../base/addresses/range.ts';
import { slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { isOnMeshNetwork } from '../../model/services/options/network-mode.ts';
import { isHealthy } from '../../rows/records/claim.ts';
import { replaceContainer } from './work.ts';

export function readdressContainers(state: State): void {
  const { up, movesAt } = state.network;
  if (!up || state.now < movesAt) return;
  const works = [...state.local.work.values()];
  if (works.some((work) => work.replaces !== undefined)) return;
  const next = works.find((work) => isStranded(state, work, up.block));
  const service = next && state.services.get(slotService(next.slot));
  if (!next || !service) return;
  replaceContainer(state, service, next);
}

/** Returns true if a healthy container has an address outside the given block. */
function isStranded(state: State, work: ClaimWork, block: IpBlock): boolean {
  const body = ownClaim(state, work)?.body;
  if (work.phase !== 'up' || !isHealthy(body) || body.finished || !body.address) return false;
  if (ipBlockOf(body.address) === block) return false;
  const service = state.services.get(slotService(work.slot));
  if (!service || !isOnMeshNetwork(service.spec)) return false;
  return mayStartGeneration(state, service, work.slot, work.generation);
}
