import type { Millis } from '../../protocol/base/time.ts';
import { claimsOfHost } from '../../protocol/membership/verdict/endpoints.ts';
import { hostState } from '../../protocol/membership/verdict/view.ts';
import { CLAIM_PHASE } from '../../protocol/rows/records/claim.ts';
import { entriesOf } from '../../protocol/rows/records/table.ts';
import { type Check, remembering } from './check.ts';
import { isWell, overdue, sidesOf } from './steady.ts';
import { begun } from './truth.ts';

const recall = remembering(() => new Map<string, Millis>());
const NEWS_MS = 10_000;

/** No host keeps bidding for a slot that a live host on the same side of a cut serves. */
export const noBidAgainstHolder: Check = {
  name: 'no host bids for a slot that is served',
  when: 'anytime',
  source: 'rule C2',
  look: (mesh, memory) => {
    const sides = sidesOf(mesh, memory);
    const bids = begun(mesh)
      .filter(({ host }) => isWell(host))
      .flatMap(({ host, state }) =>
        claimsOfHost(state, host.id)
          .filter(({ body }) => body.run === CLAIM_PHASE.bidding)
          .flatMap(({ row }) => {
            const holder = entriesOf(state.table, 'claim', row.id).find(
              (other) =>
                other.row.group === row.group &&
                other.body.run === CLAIM_PHASE.healthy &&
                sides.get(other.row.origin) === sides.get(host.id) &&
                hostState(state, other.row.origin) === 'alive',
            );
            return holder ? [`${host.name} bids for ${row.id}, which is served`] : [];
          }),
      );
    return overdue(mesh, memory, recall(memory), bids, NEWS_MS);
  },
};
