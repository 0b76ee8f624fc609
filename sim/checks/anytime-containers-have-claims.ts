import { slotService } from '../../protocol/base/slot.ts';
import type { Millis } from '../../protocol/base/time.ts';
import { claimsOfHost } from '../../protocol/membership/verdict/endpoints.ts';
import { CLAIM_PHASE } from '../../protocol/rows/records/claim.ts';
import { type Check, remembering } from './check.ts';
import { isWell, overdue } from './steady.ts';
import { begun, isHeardOf, runningOn } from './truth.ts';

const recall = remembering(() => new Map<string, Millis>());
/** Time to resume after a start, to drain, and to stop with the longest grace. */
const SWEPT_MS = 25_000;

/** A host soon stops a container of the mesh that has no claim. */
export const containersHaveClaims: Check = {
  name: 'no container without a claim',
  when: 'anytime',
  source: 'rule P5',
  look: (mesh, memory) => {
    const orphans = begun(mesh)
      .filter(({ host, state }) => isWell(host) && state.commands.readOnly === null)
      // An engine with errors may refuse each request to stop a container.
      .filter(({ host }) => host.engine.trouble.failing === 0)
      .flatMap(({ host, state }) => {
        const up = runningOn(host);
        if (up.length === 0) return [];
        const claims = claimsOfHost(state, host.id).filter(({ body }) => body.run >= CLAIM_PHASE.started);
        const names = new Set(claims.map(({ body }) => body.container));
        return (
          up
            // The agent does not know yet that this container has started.
            .filter((seen) => !names.has(seen.name) && host.engine.busy.get(seen.name) !== 'starting')
            .filter(({ claim }) => isHeardOf(state, slotService(claim)))
            .map((seen) => `${host.name}: ${seen.name} runs for ${seen.claim}, which has no claim`)
        );
      });
    return overdue(mesh, memory, recall(memory), orphans, SWEPT_MS);
  },
};
