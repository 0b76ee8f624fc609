/** Finds the tasks that are never stopped for their health check, not even by a failed update (rule C53). */

import { UNHEALTHY_POLICY_LABEL } from '../../base/formats/labels.ts';
import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import type { Service } from '../../model/services/read.ts';
import { inheritedAnonymousVolumes } from '../../model/volumes/inherited.ts';
import { writesData } from '../../model/volumes/of-slot.ts';
import { isClaimStarting } from '../../rows/records/claim.ts';
import { entriesOf } from '../../rows/records/table.ts';
import type { ClaimEntry } from '../claims/order.ts';
import { failedHealthCheckIn, updateAwaitsPorts } from '../claims/unhealthy.ts';
import { serviceInSlot } from '../slots/rollout-rows.ts';
import type { SlotView } from '../slots/slots.ts';

/** Returns null if the task of this slot may be stopped for its check. */
export function whyKeptIfUnhealthy(state: State, service: Service, slot: Slot): 'setting' | 'data' | null {
  const setting = service.spec.Labels?.[UNHEALTHY_POLICY_LABEL];
  if (setting === 'restart' && !isAwaitedToListen(state, slot)) return null;
  if (setting === 'keep') return 'setting';
  const hasData =
    writesData(serviceInSlot(state, service, slot)) || inheritedAnonymousVolumes(state, slot).length > 0;
  return hasData ? 'data' : null;
}

/** `unhealthy: restart` is about health checks, so it does not apply to such a task (rule C57). */
const isAwaitedToListen = ({ table }: State, slot: Slot): boolean =>
  entriesOf(table, 'claim', slot).some(({ body }) => isClaimStarting(body) && updateAwaitsPorts(body));

/** True if the container of this claim fails its check, and will not be stopped for that. */
export const isKeptUnhealthy = (state: State, service: Service, { row, body }: ClaimEntry): boolean =>
  failedHealthCheckIn(body) !== undefined && whyKeptIfUnhealthy(state, service, row.id) !== null;

/** Returns the first new task of an update that was left running. The update waits for it. */
export const firstKeptUnhealthy = (
  state: State,
  service: Service,
  views: readonly SlotView[],
): ClaimEntry | undefined =>
  views.find(
    ({ holder }) => holder?.row.group === service.generation && isKeptUnhealthy(state, service, holder),
  )?.holder;
