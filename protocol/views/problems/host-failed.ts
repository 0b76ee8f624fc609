/** The observers of a host agree that it has failed. */

import { isDesired, publishedClaim, viewSlot } from '../../auction/slots/slots.ts';
import { taskName } from '../../auction/slots/task-name.ts';
import type { HostId } from '../../base/identity.ts';
import { type Slot, slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { fewOf } from '../../base/text/few-of.ts';
import { claimsOfHost } from '../../membership/verdict/endpoints.ts';
import { shutdownOf } from '../../membership/verdict/shutdown.ts';
import { hostName, hostState, isDrained } from '../../membership/verdict/view.ts';
import type { Service } from '../../model/services/read.ts';
import { isActive } from '../../rows/records/claim.ts';
import { type Check, shoal } from './finding.ts';

export const hostFailed: Check<HostId> = (state, host) => {
  if (hostState(state, host) !== 'failed') return null;
  const name = hostName(state, host);
  return {
    kind: 'host-failed',
    severity: isDrained(state, host) ? 'warning' : 'critical',
    text: `${name} ${fateOf(state, host)}`,
    cause: 'it sends no heartbeats and accepts no connection, so it is off or disconnected',
    done: failedOver(state, host),
    command: shoal('events', '--host', name),
  };
};

function fateOf(state: State, host: HostId): string {
  const shutdown = shutdownOf(state, host);
  if (!shutdown) return 'has failed';
  return shutdown.isPowerOff ? 'was switched off' : 'has not come back from its reboot';
}

/** Lists the wanted slots that a host has run. */
function slotsOf(state: State, host: HostId): { slot: Slot; service: Service }[] {
  const held = claimsOfHost(state, host).filter(({ body }) => isActive(body));
  return [...new Set(held.map(({ row }) => row.id))].flatMap((slot) => {
    const service = state.services.get(slotService(slot));
    return service && isDesired(state, service, slot) ? { slot, service } : [];
  });
}

/** True while another host starts one of this host's tasks. */
export const areTasksMoving = (state: State, host: HostId): boolean =>
  slotsOf(state, host).some(
    ({ slot, service }) => !publishedClaim(state, slot) && viewSlot(state, service, slot).current.length > 0,
  );

function failedOver(state: State, host: HostId): string | null {
  const slots = slotsOf(state, host).map(({ slot }) => slot);
  if (slots.length === 0) return null;
  const waiting = slots.filter((slot) => !publishedClaim(state, slot)).map((slot) => taskName(state, slot));
  if (slots.length === 1)
    return waiting.length === 0
      ? 'its task is running on another host'
      : 'its task is not running anywhere else yet';
  if (waiting.length === 0) return `other hosts are running all of its ${slots.length} tasks`;
  if (waiting.length === slots.length)
    return `none of its tasks is running anywhere else yet: ${fewOf(waiting.sort(), 5)}`;
  return `other hosts are running ${slots.length - waiting.length} of its ${slots.length} tasks, but not yet ${fewOf(waiting.sort(), 5)}`;
}
