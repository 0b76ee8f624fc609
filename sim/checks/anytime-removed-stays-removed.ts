import type { HostId } from '../../protocol/base/identity.ts';
import type { State } from '../../protocol/base/state.ts';
import { REMOVED_GROUP } from '../../protocol/rows/records/service.ts';
import { entriesOf, hasEntry, latestEntry, rowIds, type Table } from '../../protocol/rows/records/table.ts';
import { type Check, remembering } from './check.ts';
import { begun } from './truth.ts';

interface Seen {
  /** removed services and hosts; a service has the writer of its tombstone */
  gone: Map<string, HostId | null>;
  /** sum of the table's change counters at the last search */
  at: number;
}

const recall = remembering(() => new WeakMap<State, Seen>());

/** A host that has seen a removal never sees that service or host again, whatever old rows arrive. */
export const removedStaysRemoved: Check = {
  name: 'removed services and hosts do not come back',
  when: 'anytime',
  source: 'rules R3, R7, W1',
  look: (mesh, memory) =>
    begun(mesh).flatMap(({ host, state }) => {
      const seen = recall(memory).get(state) ?? { gone: new Map(), at: -1 };
      recall(memory).set(state, seen);
      const { gone } = seen;
      // Both counters only rise, so their sum changes with either.
      const at = state.table.servicesChangedAt + state.table.hostChanges;
      if (seen.at !== at) noteGone(state.table, gone);
      seen.at = at;
      // A revocation may void a tombstone (rule T8).
      for (const [id, by] of gone)
        if (by !== null && entriesOf(state.table, 'revocation', by).length > 0) gone.delete(id);
      return [...gone.keys()]
        .filter((id) => state.services.has(id) || state.table.hosts.has(id))
        .map((id) => `${host.name} knows ${id} again, which was removed`);
    }),
};

function noteGone(table: Table, gone: Seen['gone']): void {
  for (const id of rowIds(table, 'service')) {
    const tombstone = gone.has(id) ? undefined : latestEntry(table, 'service', id, REMOVED_GROUP);
    if (tombstone) gone.set(id, tombstone.row.origin);
  }
  for (const id of rowIds(table, 'node'))
    if (!gone.has(id) && hasEntry(table, 'node', id, 'removed')) gone.set(id, null);
}
