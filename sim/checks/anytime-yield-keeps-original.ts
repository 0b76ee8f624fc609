import { slotService } from '../../protocol/base/slot.ts';
import { decode } from '../../protocol/base/wire/codec.ts';
import { hostName } from '../../protocol/membership/verdict/view.ts';
import { colocationLeader } from '../../protocol/model/services/groups.ts';
import { runsOnOutdatedCopy } from '../../protocol/model/volumes/home.ts';
import { CLAIM_PHASE, type ClaimBody } from '../../protocol/rows/records/claim.ts';
import { RECORD_KINDS } from '../../protocol/rows/records/index.ts';
import type { RowEntry } from '../../protocol/rows/records/kind.ts';
import { rowKey } from '../../protocol/rows/records/row.ts';
import { entriesOf } from '../../protocol/rows/records/table.ts';
import type { Host } from '../machine/host.ts';
import type { Check } from './check.ts';
import { serving } from './truth.ts';

/**
 * A host yields a serving task only to a claim of the same or a lower term. So the original task stays where
 * it is when a partition heals.
 */
export const yieldKeepsOriginal: Check = {
  name: 'the original task stays, its replacement yields',
  when: 'anytime',
  source: 'rules C2, C10',
  look: () => [],
  wrote: (_mesh, _memory, { host, state, claims }) =>
    claims
      .filter((own) => own.body.run === CLAIM_PHASE.released && served(host, own))
      .flatMap(({ row, body }) => {
        const service = state.services.get(slotService(row.id));
        // A task on a host without its data yields whenever the host with the data has taken over.
        const isAway = service !== undefined && runsOnOutdatedCopy(state, service, row.id, host.id);
        if (body.reason?.kind !== 'yielded' || isAway) return [];
        const { to } = body.reason;
        // A sidecar follows the leader of its group (rule C40).
        const leader = colocationLeader(state, row.id);
        const leading = leader === row.id ? [] : entriesOf(state.table, 'claim', leader);
        if (leading.some((one) => one.row.origin === to && one.body.run >= CLAIM_PHASE.started)) return [];
        // A rival that ended or started again in this turn is not the one that the host yielded to.
        const rivals = entriesOf(state.table, 'claim', row.id).filter(
          (rival) =>
            rival.row.group === row.group &&
            rival.body.run === CLAIM_PHASE.healthy &&
            rival.row.origin === to,
        );
        const isYounger = rivals.length > 0 && rivals.every((rival) => rival.body.term > body.term);
        return isYounger
          ? [
              `${host.name} gave up ${row.id} of term ${body.term} for a later replacement on ${hostName(state, to)}`,
            ]
          : [];
      }),
};

/**
 * True if the claim was healthy and its container still serves. A task that has to start again may yield to
 * any better claim.
 */
function served(host: Host, { row, body }: RowEntry<ClaimBody>): boolean {
  const before = host.disk.rows.get(rowKey(row));
  return (
    before !== undefined &&
    RECORD_KINDS.claim.parse(decode(before.body), '').run === CLAIM_PHASE.healthy &&
    serving(host).some(({ name }) => name === body.container)
  );
}
