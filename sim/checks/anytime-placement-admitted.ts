import { emptyCandidate, singleTaskRequest } from '../../protocol/auction/candidates/candidates.ts';
import { constraintFilter } from '../../protocol/auction/filters/expression.ts';
import { slotIndex, slotService } from '../../protocol/base/slot.ts';
import type { State } from '../../protocol/base/state.ts';
import { sameValue } from '../../protocol/base/wire/same.ts';
import { claimsOfHost } from '../../protocol/membership/verdict/endpoints.ts';
import { labelsOf } from '../../protocol/membership/verdict/view.ts';
import { isGlobal } from '../../protocol/model/services/read.ts';
import { CLAIM_PHASE } from '../../protocol/rows/records/claim.ts';
import { type Check, remembering } from './check.ts';
import { begun } from './truth.ts';

interface Seen {
  claims: Set<string>;
  labels: Record<string, string>;
  /** by service id */
  isGlobal: Map<string, boolean>;
}

const recall = remembering(() => new WeakMap<State, Seen>());

/** A host that takes a slot meets the constraints of the service at that moment. */
export const placementAdmitted: Check = {
  name: 'a task starts only where its constraints hold',
  when: 'anytime',
  source: 'rules C7, C16',
  look: (mesh, memory) =>
    begun(mesh).flatMap(({ host, state }) => {
      const labels = labelsOf(state, host.id);
      const seen = recall(memory).get(state);
      const own = claimsOfHost(state, host.id).filter(({ body }) => body.run >= CLAIM_PHASE.started);
      const modes = new Map([...state.services.values()].map(({ id, spec }) => [id, isGlobal(spec)]));
      recall(memory).set(state, { claims: new Set(own.map(({ row }) => row.id)), labels, isGlobal: modes });
      // If the host's labels have just changed, it decided by the old ones.
      if (!seen || (seen.labels !== labels && !sameValue(seen.labels, labels))) return [];
      return own
        .filter(({ row }) => !seen.claims.has(row.id))
        .flatMap(({ row }) => {
          const service = state.services.get(slotService(row.id));
          if (!service || service.generation !== row.group) return [];
          // The service has changed between replicated and global since the host took the slot.
          const wasGlobal = seen.isGlobal.get(service.id) ?? isGlobal(service.spec);
          if (wasGlobal !== isGlobal(service.spec)) return [];
          if (wasGlobal && slotIndex(row.id) !== host.id) return [`${host.name} took ${row.id}`];
          const refusal = constraintFilter.refuse(
            emptyCandidate(state, host.id),
            singleTaskRequest(service, row.id),
          );
          return refusal === null ? [] : [`${host.name} took ${service.name}: ${refusal}`];
        });
    }),
};
