import { compareRows } from '../../protocol/rows/records/merge.ts';
import { rowKey } from '../../protocol/rows/records/row.ts';
import { entriesOfOrigin } from '../../protocol/rows/records/table.ts';
import { stateOf } from '../mesh/mesh.ts';
import type { Check } from './check.ts';

/** When a command is answered with "done", all operators' rows written through this host are on its disk. */
export const acknowledgedIsOnDisk: Check = {
  name: 'an acknowledged command is on disk',
  when: 'anytime',
  source: 'rules P2, R8',
  look: () => [],
  answered: (_mesh, _memory, { host, result, command }) => {
    if (!result.ok || !host.agent) return [];
    return entriesOfOrigin(stateOf(host).table, host.id).flatMap(({ row }) => {
      if (row.kind !== 'service' && row.kind !== 'node') return [];
      const held = host.disk.rows.get(rowKey(row));
      return held && compareRows(held, row) >= 0
        ? []
        : [`${host.name} answers ${command.command}, but ${rowKey(row)} is not on its disk`];
    });
  },
};
