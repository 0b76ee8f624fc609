/** Recognizes a replica that `autoscale` has added, and that waits for a host (rule U21). */

import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { isAutoscaledReplica } from '../../model/services/autoscale.ts';
import type { Service } from '../../model/services/read.ts';
import { eligibleHosts } from '../candidates/candidates.ts';
import { viewSlot } from '../slots/slots.ts';

/**
 * True for an added replica without a task that no host can take. An update does not wait for it, since the
 * service cannot shrink until that update ends.
 */
export function isWaitingAddedReplica(state: State, service: Service, slot: Slot): boolean {
  if (!isAutoscaledReplica(service, slot)) return false;
  const { open, older } = viewSlot(state, service, slot);
  return open && older.length === 0 && eligibleHosts(state, service, slot, 'pause').length === 0;
}
