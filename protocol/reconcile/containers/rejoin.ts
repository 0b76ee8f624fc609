/**
 * Replaces a task's container when the container whose network, processes or volumes it shares was replaced
 * (rule C40).
 */
import type { ClaimWork } from '../../auction/claims/work.ts';
import { ownClaim } from '../../auction/claims/write.ts';
import { mayStartGeneration } from '../../auction/slots/rollout-rows.ts';
import { slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { containerJoins } from '../../model/services/options/joins.ts';
import type { Service } from '../../model/services/read.ts';
import { joinedContainers, joinedContainersLabel } from './joined.ts';
import { replaceContainer } from './work.ts';

/** Looks at all containers of this host. Called at intervals. */
export function replaceStaleJoiners(state: State): void {
  if (!state.local.isReady) return;
  for (const work of [...state.local.work.values()]) {
    const service = state.services.get(slotService(work.slot));
    if (!service || containerJoins(service.spec).length === 0 || !isOutdated(state, service, work)) continue;
    replaceContainer(state, service, work);
  }
}

function isOutdated(state: State, service: Service, work: ClaimWork): boolean {
  if (work.phase !== 'up' || work.replaces !== undefined) return false;
  if (ownClaim(state, work)?.body.finished !== false) return false;
  // The specification of an older version may be gone, and its successor joins the new container anyway.
  if (!mayStartGeneration(state, service, work.slot, work.generation)) return false;
  const seen = state.local.containers.get(work.container);
  const joined = seen?.state === 'running' ? joinedContainers(state, service, work.slot, true) : null;
  return joined !== null && seen?.joined !== joinedContainersLabel(joined);
}
