import { isWantedGeneration } from '../../protocol/auction/slots/rollout-rows.ts';
import { claimId, slotService } from '../../protocol/base/slot.ts';
import { decode } from '../../protocol/base/wire/codec.ts';
import { CLAIM_PHASE, type ClaimBody } from '../../protocol/rows/records/claim.ts';
import { RECORD_KINDS } from '../../protocol/rows/records/index.ts';
import { isRemovedHost } from '../../protocol/rows/records/merge.ts';
import type { Row } from '../../protocol/rows/records/row.ts';
import { entryOf } from '../../protocol/rows/records/table.ts';
import type { Host } from '../machine/host.ts';
import type { Check } from './check.ts';
import { runningOn } from './truth.ts';

/**
 * A host that takes a new epoch writes its claims again under it. Otherwise they would be void, and finished
 * jobs would run again.
 */
export const epochRepeatsClaims: Check = {
  name: 'a host repeats its claims under a new epoch',
  when: 'anytime',
  source: 'rule R5',
  look: () => [],
  wrote: (_mesh, _memory, { host, state, rows }) => {
    const isNewEpoch = rows.some(
      ({ kind, origin, epoch }) => kind === 'member' && origin === host.id && epoch > host.disk.meta.epoch,
    );
    // A removed host claims nothing any more.
    if (!isNewEpoch || isRemovedHost(state.table, host.id)) return [];
    return storedClaims(host)
      .filter(({ row }) => {
        const service = state.services.get(slotService(row.id));
        return service !== undefined && isWantedGeneration(state, service, row.id, row.group);
      })
      .filter(({ row, body }) => {
        const said = entryOf(state.table, 'claim', row.id, row.group, host.id);
        if (said === undefined) return true;
        // The host found in this turn that the container is gone, so it bids for the slot again.
        const isGone = !runningOn(host).some(({ claim }) => claim === claimId(row.id, row.group));
        if (said.body.run === CLAIM_PHASE.bidding && !body.finished && isGone) return false;
        // A different term shows that the host forgot its claim and adopted the container as an unknown one.
        return said.body.term !== body.term;
      })
      .map(({ row }) => `${host.name} takes epoch ${state.meta.epoch} and forgets its claim on ${row.id}`);
  },
};

/** The host's claims on disk under the old epoch, if their tasks had started or finished. */
const storedClaims = ({ id, disk }: Host): { row: Row; body: ClaimBody }[] =>
  [...disk.rows.values()]
    .filter(({ kind, origin, epoch }) => kind === 'claim' && origin === id && epoch === disk.meta.epoch)
    .map((row) => ({ row, body: RECORD_KINDS.claim.parse(decode(row.body), '') }))
    .filter(({ body }) => body.run >= CLAIM_PHASE.started);
