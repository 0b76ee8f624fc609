/**
 * Records a request that this host's read-only socket has refused (rule A3). All read-only containers share
 * that socket, so each service here that has it by `:ro` alone may have sent the request.
 */

import { slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { claimsOfHost } from '../../membership/verdict/endpoints.ts';
import { hasReadOnlySocket, mountsSocketReadOnly } from '../../model/services/options/mesh-socket.ts';
import { type HostBody, MAX_REFUSED_REQUEST_LENGTH, MAX_REFUSED_SERVICES } from '../../rows/records/host.ts';

type RefusedRequest = NonNullable<HostBody['refusedRequest']>;

function isReadOnlyByMount(state: State, id: string): boolean {
  const spec = state.services.get(id)?.spec;
  if (!spec) return false;
  return mountsSocketReadOnly(spec) && hasReadOnlySocket(spec.TaskTemplate.ContainerSpec.Labels);
}

/** A refusal ends once any of its services has chosen or is gone, since that may have been the sender. */
export const isRefusalOpen = (state: State, { services }: RefusedRequest): boolean =>
  services.every((id) => isReadOnlyByMount(state, id));

/** Keeps the first request while it is open, so that a container cannot make its host write rows. */
export function refusedRequestAfter(state: State, request: string): RefusedRequest | undefined {
  const here = new Set(claimsOfHost(state, state.self).map(({ row }) => slotService(row.id)));
  const services = [...here]
    .filter((id) => isReadOnlyByMount(state, id))
    .sort()
    .slice(0, MAX_REFUSED_SERVICES);
  const held = state.local.refusedRequest;
  if (held && isRefusalOpen(state, held) && services.every((id) => held.services.includes(id))) return held;
  return services.length > 0
    ? { request: request.slice(0, MAX_REFUSED_REQUEST_LENGTH), services }
    : undefined;
}
