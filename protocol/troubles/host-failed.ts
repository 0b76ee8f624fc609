/** The observers of a host agree that it has failed. */
import type { HostId } from '../identity.ts';
import { claimsOfHost } from '../membership/endpoints.ts';
import { hostName, hostState, isDrained } from '../membership/view.ts';
import { isDesired, publishedClaim } from '../placement/slots.ts';
import { RUN } from '../records/claim.ts';
import { slotService } from '../slot.ts';
import type { State } from '../state.ts';
import { type Check, shoal } from './finding.ts';

export const hostFailed: Check<HostId> = (state, host) => {
  if (hostState(state, host) !== 'failed') return null;
  const name = hostName(state, host);
  return {
    kind: 'host-failed',
    severity: isDrained(state, host) ? 'warning' : 'critical',
    text: `${name} has failed`,
    cause: 'it sends no heartbeats and accepts no connection, so it is off or cut off',
    done: takenOver(state, host),
    command: shoal('events', '--host', name),
  };
};

function takenOver(state: State, host: HostId): string | null {
  const held = claimsOfHost(state, host).filter(({ body }) => body.run >= RUN.started && !body.finished);
  const slots = [...new Set(held.map(({ row }) => row.id))].filter((slot) => {
    const service = state.services.get(slotService(slot));
    return service && isDesired(state, service, slot);
  });
  if (slots.length === 0) return null;
  const served = slots.filter((slot) => publishedClaim(state, slot)).length;
  if (slots.length === 1)
    return served === 1 ? 'its task runs on another host' : 'its task runs nowhere else yet';
  return `other hosts run ${served === slots.length ? 'all' : served} of its ${slots.length} tasks`;
}
