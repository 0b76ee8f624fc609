import { candidatesOf, placementRequest } from '../../protocol/auction/candidates/candidates.ts';
import { claimStatus } from '../../protocol/auction/claims/status.ts';
import { filterRefusal } from '../../protocol/auction/filters/index.ts';
import { isSlotDesired, servingClaim, viewSlot } from '../../protocol/auction/slots/slots.ts';
import type { HostId } from '../../protocol/base/identity.ts';
import type { Slot } from '../../protocol/base/slot.ts';
import type { State } from '../../protocol/base/state.ts';
import { decode } from '../../protocol/base/wire/codec.ts';
import type { Service } from '../../protocol/model/services/read.ts';
import { CLAIM_PHASE } from '../../protocol/rows/records/claim.ts';
import { RECORD_KINDS } from '../../protocol/rows/records/index.ts';
import { type Row, rowKey } from '../../protocol/rows/records/row.ts';
import { entriesOf, entryOf } from '../../protocol/rows/records/table.ts';
import type { Host } from '../machine/host.ts';
import type { Check } from './check.ts';
import { isWrittenNow } from './truth.ts';

/**
 * Unless the service asks for more, the steward of an update allows the next slot only when the last one is
 * served, or when no host can take it.
 */
export const oneSlotAtATime: Check = {
  name: 'an update replaces one task at a time',
  when: 'anytime',
  source: 'rule C9',
  look: () => [],
  wrote: (_mesh, _memory, { host, state, rows }) =>
    rows
      .filter((row) => row.kind === 'rollout' && row.origin === host.id && isWrittenNow(host, state, row))
      .flatMap((row) => {
        const service = state.services.get(row.id);
        if (!service || service.spec.UpdateConfig) return [];
        // Hosts in the news of this turn may have been drained, away or without an engine when the steward
        // decided.
        const news = new Set(rows.filter(({ kind }) => ['host', 'node'].includes(kind)).map(({ id }) => id));
        const allowed = allowedNow(host, state, service, row);
        // A task that does not serve is replaced without waiting (rule C80).
        const lastServing = allowed.findLastIndex((slot) => servingClaim(state, slot));
        return allowed
          .slice(0, Math.max(0, lastServing))
          .filter((slot) => isSlotDesired(state, service, slot) && isAwaited(state, service, slot, news))
          .map((slot) => `${host.name} lets the next task be replaced before ${slot} is served`);
      }),
};

/**
 * Slots that the steward has allowed in this turn, in order. Slots that it allowed before are on its disk.
 */
function allowedNow({ disk }: Host, state: State, { generation }: Service, row: Row): Slot[] {
  const own = entryOf(state.table, 'rollout', row.id, row.group, row.origin);
  if (own?.row !== row || own.body.generation !== generation) return [];
  const held = disk.rows.get(rowKey(row));
  const before = held && RECORD_KINDS.rollout.parse(decode(held.body), '');
  const known = new Set(before?.generation === generation ? before.slots : []);
  // The slots that start ahead of their turn stop no old task (rule C97).
  return own.body.slots.filter((slot) => !known.has(slot) && !own.body.standingBy?.includes(slot));
}

function isAwaited(state: State, service: Service, slot: Slot, news: ReadonlySet<HostId>): boolean {
  // After a freeze, one turn may bring news of several updates. A task that served may have been replaced
  // since.
  const claims = entriesOf(state.table, 'claim', slot);
  if (claims.some(({ row }) => row.group > service.generation)) return false;
  const { holder, blocked } = viewSlot(state, service, slot);
  if (holder)
    return (
      holder.body.run !== CLAIM_PHASE.healthy &&
      !news.has(holder.row.origin) &&
      state.now < claimStatus(state, holder).opensAt
    );
  if (blocked) return !claims.some(({ row }) => news.has(row.origin));
  return candidatesOf(state).some(
    (candidate) =>
      !news.has(candidate.host) && filterRefusal(candidate, placementRequest(state, service, slot)) === null,
  );
}
