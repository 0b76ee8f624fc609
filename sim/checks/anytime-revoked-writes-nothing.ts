import type { HostId } from '../../protocol/base/identity.ts';
import type { State } from '../../protocol/base/state.ts';
import type { Row } from '../../protocol/rows/records/row.ts';
import { entriesOf, entriesOfOrigin, rowIds } from '../../protocol/rows/records/table.ts';
import type { Mesh } from '../mesh/mesh.ts';
import { type Check, remembering } from './check.ts';
import { begun } from './truth.ts';

interface Seen {
  /** revocations that some host has held, by key and group */
  lists: Set<string>;
  /** rows that existed anywhere when a revocation of their key was first seen */
  earlier: Set<string>;
  /** the rows of each revoked key that a host held at the last look */
  held: WeakMap<State, Map<HostId, Set<Row>>>;
}

const recall = remembering((): Seen => ({ lists: new Set(), earlier: new Set(), held: new WeakMap() }));

/**
 * A host that has heard of a revocation takes no row that the key has signed since. This check reads no list
 * of hashes.
 */
export const revokedWritesNothing: Check = {
  name: 'a revoked key writes nothing new',
  when: 'anytime',
  source: 'rule T8',
  look: (mesh, memory) =>
    begun(mesh).flatMap(({ host, state }) => {
      if (!state.table.kinds.has('revocation')) return [];
      const seen = recall(memory);
      const held = seen.held.getOrInsertComputed(state, () => new Map());
      return rowIds(state.table, 'revocation').flatMap((key) => {
        for (const { row } of entriesOf(state.table, 'revocation', key)) noteList(mesh, seen, row);
        const before = held.get(key);
        const now = entriesOfOrigin(state.table, key).map(({ row }) => row);
        held.set(key, new Set(now));
        return now
          .filter((row) => before && !before.has(row) && !seen.earlier.has(row.sig.join()))
          .map((row) => `${host.name} took ${row.kind}/${row.id}/${row.group} of the revoked ${key}`);
      });
    }),
};

function noteList(mesh: Mesh, { lists, earlier }: Seen, { id, group }: Row): void {
  if (lists.has(`${id}/${group}`)) return;
  lists.add(`${id}/${group}`);
  const rows = [
    ...mesh.hosts.flatMap(({ disk }) => [...disk.rows.values()]),
    ...begun(mesh).flatMap(({ state }) => [...state.table.rows.values()]),
  ];
  for (const row of rows) if (row.origin === id) earlier.add(row.sig.join());
}
