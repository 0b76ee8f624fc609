import type { ObservedContainer } from '../../protocol/base/engine.ts';
import { slotService, splitClaimId } from '../../protocol/base/slot.ts';
import { claimsOfHost } from '../../protocol/membership/verdict/endpoints.ts';
import { alive, stateOf } from '../mesh/mesh.ts';
import type { Check } from './check.ts';
import { isHeardOf } from './truth.ts';

/**
 * A host keeps the last five ended containers of each slot, so that their output can be read, until the
 * service is removed. It removes all other ended containers.
 */
export const noLeftovers: Check = {
  name: 'no ended container is left behind',
  when: 'eventually',
  source: 'rule C19',
  look: (mesh) =>
    alive(mesh).flatMap((host) => {
      const state = stateOf(host);
      const claims = claimsOfHost(state, host.id);
      const finished = new Set(claims.filter(({ body }) => body.finished).map(({ body }) => body.container));
      const ended = [...host.engine.containers.values()]
        .map(({ seen }) => seen)
        .filter((seen) => seen.state !== 'running' && !finished.has(seen.name))
        .filter((seen) => isHeardOf(state, slotService(seen.claim)));
      const isLast = (seen: ObservedContainer): boolean =>
        seen.state === 'exited' && ended.filter((other) => endedAfter(other, seen)).length < 5;
      return ended
        .filter((seen) => !state.services.has(slotService(seen.claim)) || !isLast(seen))
        .map((seen) => `${host.name}: ${seen.name} is ${seen.state}`);
    }),
};

const endedAfter = (other: ObservedContainer, seen: ObservedContainer): boolean =>
  splitClaimId(other.claim).slot === splitClaimId(seen.claim).slot &&
  (other.endedAt ?? 0) > (seen.endedAt ?? 0);
