/** An ended container that this host still has, so that its output can be read. */

import { desiredSlots, viewSlot } from '../../auction/slots/slots.ts';
import type { HostId } from '../../base/identity.ts';
import { type Slot, slotIndex, slotService, splitClaimId } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { hostState, knownHosts } from '../../membership/verdict/view.ts';
import type { Service } from '../../model/services/read.ts';
import { claimsOfOrigin } from '../../rows/records/table.ts';

export interface EndedContainer {
  slot: Slot;
  /** the container's name and id in the engine */
  container: string;
  containerId: string;
  /** Unix ms by this host's clock; 0: not known */
  endedMs: number;
  generation: string;
  /** it has lost its claim, and is still ending */
  isStopping?: boolean | undefined;
}

/** True if all tasks of the service have ended for good. */
export const haveAllTasksFinished = (state: State, service: Service): boolean =>
  desiredSlots(state, service).every((slot) => viewSlot(state, service, slot).holder?.body.finished);

export const endedContainers = ({ local }: State, service: string): EndedContainer[] =>
  [...local.containers.values()]
    .filter(({ claim }) => slotService(claim) === service)
    .filter(({ state, name }) => state === 'exited' || (state === 'running' && local.ending.has(name)))
    .map(({ id, name, claim, state, endedAt = 0 }) => ({
      ...(state === 'running' && { isStopping: true }),
      ...splitClaimId(claim),
      container: name,
      containerId: id,
      endedMs: endedAt,
    }));

/**
 * Lists hosts that ran tasks of the service and do not answer, so that their output cannot be read. `index`
 * limits this to one task.
 */
export const unreachableTaskHosts = (state: State, service: string, index: string | null): HostId[] =>
  knownHosts(state).filter(
    (host) =>
      ['failed', 'unknown'].includes(hostState(state, host)) &&
      claimsOfOrigin(state.table, host).some(
        ({ row, body }) =>
          slotService(row.id) === service &&
          (index === null || slotIndex(row.id) === index) &&
          body.container !== null,
      ),
  );
