/**
 * Gives the anonymous volumes of Compose's containers to the slots that replace them, so that these start on
 * this host (rule D17).
 */

import { storeServiceWithDependencies } from '../../../auction/start-order/dependency-status.ts';
import type { DeployResult } from '../../../base/contract/results.ts';
import { slotOf } from '../../../base/slot.ts';
import type { State } from '../../../base/state.ts';
import { isGlobal, readService } from '../../../model/services/read.ts';
import type { AdoptedAnonymousVolume } from '../../../model/volumes/compose-project.ts';
import { recordAnonymousVolumes } from '../../../reconcile/containers/record-anonymous.ts';

export function adoptAnonymousVolumes(
  state: State,
  results: readonly DeployResult[],
  handovers: readonly AdoptedAnonymousVolume[] = [],
): void {
  for (const handover of handovers) {
    const result = results.find(({ service }) => service === handover.service);
    const service = result && readService(state.table, result.id);
    if (!service) continue;
    // The record names the task, and that name comes from `state.services`.
    storeServiceWithDependencies(state, service);
    const slot = slotOf(service.id, isGlobal(service.spec) ? state.self : handover.replica);
    recordAnonymousVolumes(state, slot, service.generation, [handover]);
  }
}
