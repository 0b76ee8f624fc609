import { compareRows } from '../../protocol/rows/records/merge.ts';
import { isRemovedService } from '../../protocol/rows/records/service.ts';
import { alive, stateOf } from '../mesh/mesh.ts';
import type { Check } from './check.ts';

/**
 * Every host holds every acknowledged row, or a later one of the same key, unless its service was removed.
 */
export const kept: Check = {
  name: 'nothing acknowledged is lost',
  when: 'eventually',
  source: 'rule P2',
  look: (mesh) =>
    alive(mesh).flatMap((host) => {
      const { table } = stateOf(host);
      return [...mesh.acknowledged].flatMap(([key, row]) => {
        const held = table.rows.get(key);
        if (held && compareRows(held, row) >= 0) return [];
        return row.kind === 'service' && isRemovedService(table, row.id) ? [] : [`${host.name} lacks ${key}`];
      });
    }),
};
