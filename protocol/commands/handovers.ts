/** Gives the unnamed volumes of Compose's containers to the slots that replace them, so that these start on this host (rule D17). */
import type { DeployResult } from '../contract/results.ts';
import type { Handover } from '../data/volumes/compose-project.ts';
import { learnService } from '../placement/standings.ts';
import { recordUnnamed } from '../reconcile/record-unnamed.ts';
import { isGlobal, readService } from '../services/read.ts';
import { slotOf } from '../slot.ts';
import type { State } from '../state.ts';

export function recordHandovers(
  state: State,
  results: readonly DeployResult[],
  handovers: readonly Handover[] = [],
): void {
  for (const handover of handovers) {
    const result = results.find(({ service }) => service === handover.service);
    const service = result && readService(state.table, result.id);
    if (!service) continue;
    // The record names the task, and that name comes from `state.services`.
    learnService(state, service);
    const slot = slotOf(service.id, isGlobal(service.spec) ? state.self : handover.replica);
    recordUnnamed(state, slot, service.generation, [handover]);
  }
}
