import { isKindOnDisk } from '../../protocol/rows/records/index.ts';
import { mergeRow } from '../../protocol/rows/records/merge.ts';
import { createTable } from '../../protocol/rows/records/table.ts';
import { alive, stateOf } from '../mesh/mesh.ts';
import type { Check } from './check.ts';

/**
 * A table read from the disk holds the same rows as memory, except kinds that are never stored. Rows that are
 * being written count as stored, since none of them has been sent. So do rows of other hosts that wait for
 * the next write (rule R17).
 */
export const restartEqual: Check = {
  name: 'a restart restores the same rows',
  when: 'finally',
  source: 'rule R8',
  look: (mesh) =>
    alive(mesh).flatMap((host) => {
      const anew = createTable();
      const { table, out } = stateOf(host);
      const underWay = [...host.disk.underWay].flatMap(({ put }) => put);
      const news = [...out.put.values()].filter(({ origin }) => origin !== host.id);
      for (const row of [...host.disk.rows.values(), ...underWay, ...news]) mergeRow(anew, row);
      const lasting = [...table.rows].filter(([, { kind }]) => isKindOnDisk(kind));
      const lost = lasting.filter(([key, row]) => anew.rows.get(key)?.seq !== row.seq).map(([key]) => key);
      if (lost.length > 0) return [`${host.name} would lose ${lost[0]}`];
      return anew.rows.size === lasting.length
        ? []
        : [`${host.name} would hold ${anew.rows.size} rows, now ${lasting.length}`];
    }),
};
