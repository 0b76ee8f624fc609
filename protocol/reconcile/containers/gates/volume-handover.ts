import { CLAIM_LABEL } from '../../../base/formats/labels.ts';
import { claimId, slotService } from '../../../base/slot.ts';
import { volumeWriterFromLabels, whyBlockedByWriter } from '../../../model/volumes/writers.ts';
import { containerPlan } from '../plan.ts';
import type { StartGate } from './gate.ts';

/**
 * Keeps a task off volumes that another task of this host is taking over from its old container. Between the
 * two containers the engine lists no writer, and the other task's new container will not check for one
 * (rule D16).
 */
export const volumeTakenOverGate: StartGate = (state, { work, plan }) => {
  for (const other of state.local.work.values()) {
    if (!other.inherited?.length || other.slot === work.slot) continue;
    const service = state.services.get(slotService(other.slot));
    const { soleWriter } = plan();
    if (!service || !soleWriter) continue;
    const { name, image, labels } = containerPlan(state, service, other, []);
    const claim = claimId(other.slot, other.generation);
    const writer = volumeWriterFromLabels(name, image, { ...labels, [CLAIM_LABEL]: claim }, other.inherited);
    const text = whyBlockedByWriter(soleWriter, [writer]);
    if (text !== null) return { wait: { kind: 'other-writer', text } };
  }
  return 'go';
};
