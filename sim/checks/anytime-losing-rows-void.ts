import { slotService } from '../../protocol/base/slot.ts';
import { CLAIM_PHASE, highestStartedTerm } from '../../protocol/rows/records/claim.ts';
import { currentGeneration } from '../../protocol/rows/records/generation.ts';
import { entriesOf, rowIds } from '../../protocol/rows/records/table.ts';
import type { Check } from './check.ts';
import { inTurn } from './truth.ts';

/**
 * Once a claim has run, no host holds bids of the same or an older generation, except bids of a higher term.
 */
export const losingRowsVoid: Check = {
  name: 'a running claim voids the losing bids',
  when: 'anytime',
  source: 'rule C5',
  look: (mesh, memory) =>
    inTurn(mesh, memory).flatMap(({ host, state: { table } }) =>
      rowIds(table, 'claim').flatMap((slot) => {
        const entries = entriesOf(table, 'claim', slot);
        const bids = entries.filter(({ body }) => body.run <= CLAIM_PHASE.bidding && !body.ran);
        if (bids.length === 0) return [];
        const lost = bids.filter((bid) =>
          entries.some(({ row, body }) => {
            const ran = highestStartedTerm(body);
            if (ran < 0 || row === bid.row) return false;
            const isNewer =
              row.group > bid.row.group && row.group <= currentGeneration(table, slotService(slot));
            return isNewer || (row.group === bid.row.group && ran >= bid.body.term);
          }),
        );
        return lost.map(
          ({ row }) => `${host.name} holds a lost bid of ${row.origin.slice(0, 6)} for ${slot}`,
        );
      }),
    ),
};
