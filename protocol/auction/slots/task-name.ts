/** Returns the name that people know a slot by: `shop_web.2`, or `shop_web.HOST` for a global service. */

import { type Slot, slotIndex, slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import type { EventDraft } from '../../membership/verdict/mesh-event.ts';
import { hostName } from '../../membership/verdict/view.ts';
import { isGlobal } from '../../model/services/read.ts';

export function taskName(state: State, slot: Slot): string {
  const id = slotService(slot);
  const service = state.services.get(id);
  const index = slotIndex(slot);
  return `${service?.name ?? id}.${service && isGlobal(service.spec) ? hostName(state, index) : index}`;
}

/** Returns the task's names for any event about a slot. */
export function taskEventFields(
  state: State,
  slot: Slot,
): Pick<EventDraft, 'task' | 'service' | 'serviceId'> {
  const serviceId = slotService(slot);
  const service = state.services.get(serviceId)?.name ?? serviceId;
  return { task: taskName(state, slot), service, serviceId };
}
