import type { Check } from './check.ts';
import { inTurn } from './truth.ts';

/** Each row of the table is in every index exactly once, and no index contains other rows. */
export const indexesTrue: Check = {
  name: 'indexes hold what the table holds',
  when: 'anytime',
  source: 'rule K1',
  look: (mesh, memory) =>
    inTurn(mesh, memory).flatMap(({ host, state: { table } }) => {
      let indexed = 0;
      for (const objects of table.kinds.values())
        for (const object of objects.values()) indexed += object.size;
      let owned = 0;
      for (const entries of table.byOrigin.values()) owned += entries.size;
      const size = table.rows.size;
      if (indexed !== size || owned !== size)
        return [`${host.name} holds ${size} rows, ${indexed} by object, ${owned} by origin`];
      const [hosts, records] = [table.hosts.size, table.kinds.get('host')?.size ?? 0];
      if (hosts !== records) return [`${host.name} holds ${records} records of hosts, ${hosts} by host`];
      for (const index of [table.byOrigin, table.claimsByOrigin, table.byService])
        for (const entries of index.values())
          for (const [key, { row }] of entries)
            if (table.rows.get(key) !== row) return [`${host.name}: ${key} is in an index only`];
      return [];
    }),
};
