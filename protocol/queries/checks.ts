/** Tells the agent where to ask a container whether it is well, or listens (rules C31, C32). */
import { ownClaim } from '../claims/write.ts';
import { routedPorts } from '../domains/routes.ts';
import type { ObservedContainer } from '../engine.ts';
import { RUN } from '../records/claim.ts';
import { isOnHostNetwork } from '../services/options/network-mode.ts';
import { sharedPortsOf } from '../services/read.ts';
import { slotService, splitClaimId } from '../slot.ts';
import type { State } from '../state.ts';

export interface Checked {
  /** null: not known yet */
  address: string | null;
  /** the ports of its domains, or else those that open on every host */
  ports: number[];
  /** the claim says so of this container, as after a restart of the agent */
  wasHealthy: boolean;
  wasNotListening: boolean;
}

/** Returns null if this host does not know the container's service. */
export function checkedOf(state: State, container: ObservedContainer): Checked | null {
  const spec = state.services.get(slotService(container.claim))?.spec;
  const held = ownClaim(state, splitClaimId(container.claim))?.body;
  const body = held?.container === container.name ? held : undefined;
  if (!spec) return null;
  const routed = routedPorts(spec);
  const shared = sharedPortsOf(spec).flatMap(({ Protocol, TargetPort }) =>
    Protocol === 'udp' ? [] : TargetPort,
  );
  return {
    address: isOnHostNetwork(spec) ? '127.0.0.1' : (container.address ?? body?.address ?? null),
    ports: routed.length > 0 ? routed : shared,
    wasHealthy: body?.run === RUN.healthy,
    wasNotListening: body === undefined || body.isNotListening === true,
  };
}
