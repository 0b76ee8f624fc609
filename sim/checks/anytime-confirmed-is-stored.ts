import { isKindOnDisk } from '../../protocol/rows/records/index.ts';
import { stateOf } from '../mesh/mesh.ts';
import type { Check } from './check.ts';
import { isDoubled } from './truth.ts';

/** Rows that a host confirms to their origin are on the host's disk. */
export const confirmedIsStored: Check = {
  name: 'confirmed rows are on disk',
  when: 'anytime',
  source: 'rules R8, R9',
  look: () => [],
  sent: (mesh, _memory, { from, to, message }) => {
    // Two hosts with one key use the same numbers, so a confirmed number may mean a row of either.
    if (message.type !== 'stored' || to === null || !from.agent || isDoubled(mesh, to)) return [];
    const { table } = stateOf(from);
    const missing = [...(table.byOrigin.get(to)?.keys() ?? [])].filter((key) => {
      const row = table.rows.get(key);
      if (!row || row.epoch !== message.epoch || !message.seqs.includes(row.seq)) return false;
      return isKindOnDisk(row.kind) && from.disk.rows.get(key)?.seq !== row.seq;
    });
    // A host whose store went back to an old copy uses numbers again, so the number may mean another row.
    const isOther = (key: string): boolean => {
      const { epoch, seq } = table.rows.get(key) ?? {};
      return [...from.disk.rows.values()].some(
        (row) => row.origin === to && row.epoch === epoch && row.seq === seq,
      );
    };
    return missing
      .filter((key) => !isOther(key))
      .map((key) => `${from.name} confirms ${key}, which is not on its disk`);
  },
};
