/** Finds the tasks that use a volume. */

import { isWantedGeneration } from '../../../protocol/auction/slots/rollout-rows.ts';
import { desiredSlots, onceHealthyClaim } from '../../../protocol/auction/slots/slots.ts';
import type { RestartedTask } from '../../../protocol/base/contract/sessions.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import { type Slot, slotIndex, slotService } from '../../../protocol/base/slot.ts';
import type { State } from '../../../protocol/base/state.ts';
import { isGlobal, isOneOff } from '../../../protocol/model/services/read.ts';
import { lostVolumesOf } from '../../../protocol/model/volumes/lost.ts';
import { anonymousUseOf, servicesUsingVolume, slotVolumes } from '../../../protocol/model/volumes/of-slot.ts';
import { entriesOf } from '../../../protocol/rows/records/table.ts';

/**
 * The slots that have the volume. A global service has other data on each host, so only its slot on `host`
 * counts.
 */
export const slotsWithVolume = (state: State, volume: string, host: HostId): Slot[] =>
  servicesUsingVolume(state, volume).flatMap((service) =>
    desiredSlots(state, service).filter(
      (slot) =>
        (!isGlobal(service.spec) || slotIndex(slot) === host) &&
        (anonymousUseOf(state, volume)?.slot === slot ||
          slotVolumes(state, service, slot).some(({ name }) => name === volume)),
    ),
  );

/**
 * Leaves out the tasks that have ended for good, and the commands of `shoal run`, since neither starts again.
 */
export const tasksToRestart = (state: State, volume: string, host: HostId): RestartedTask[] =>
  slotsWithVolume(state, volume, host).flatMap((slot) => {
    const service = state.services.get(slotService(slot));
    const hasEnded = entriesOf(state.table, 'claim', slot).some(
      ({ row, body }) => body.finished && service && isWantedGeneration(state, service, slot, row.group),
    );
    if (!service || isOneOff(service) || hasEnded) return [];
    // The task stays down if it has other lost volumes. The task of a global service waits for
    // `volume forget`.
    if (lostVolumesOf(state, service, slot).some((name) => name !== volume || isGlobal(service.spec)))
      return [];
    const containerId = onceHealthyClaim(state, slot)?.body.containerId ?? null;
    return { serviceId: service.id, slot: slotIndex(slot), containerId };
  });

/**
 * Lists the tasks that get new containers when these volumes move or go back. Global and scheduled ones do
 * not follow.
 */
export function tasksFollowingVolumes(state: State, volumes: readonly string[]): RestartedTask[] {
  const tasks = volumes
    .flatMap((volume) => tasksToRestart(state, volume, ''))
    .filter(({ serviceId }) => !state.services.get(serviceId)?.schedule);
  return [...new Map(tasks.map((task) => [`${task.serviceId} ${task.slot}`, task])).values()];
}
