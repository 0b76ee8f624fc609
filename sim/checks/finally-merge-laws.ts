import { createRandom, randomBelow } from '../../protocol/base/random.ts';
import { mergeRow } from '../../protocol/rows/records/merge.ts';
import type { Row } from '../../protocol/rows/records/row.ts';
import { createTable, type Table } from '../../protocol/rows/records/table.ts';
import { alive, type Mesh, stateOf } from '../mesh/mesh.ts';
import type { Check } from './check.ts';

/** All rows of all hosts, merged in any order and more than once, give what every host holds. */
export const mergeLaws: Check = {
  name: 'merging in any order gives the same rows',
  when: 'finally',
  source: 'rule R15',
  look: (mesh) => {
    const [host] = alive(mesh);
    if (!host) return [];
    const rows = everyRow(mesh);
    const held = stateOf(host).table;
    if (held.aside.size > 0) return [];
    const wanted = held.digest.join();
    return [1, 2, 3].flatMap((seed) => {
      const digest = mergeShuffled(rows, seed).digest.join();
      return digest === wanted ? [] : [`${host.name} holds ${wanted}, order ${seed} makes ${digest}`];
    });
  },
};

/** Rows in the memory of live hosts. Disks of dead hosts may have other rows. */
const everyRow = (mesh: Mesh): Row[] => alive(mesh).flatMap((host) => [...stateOf(host).table.rows.values()]);

function mergeShuffled(rows: Row[], seed: number): Table {
  const random = createRandom(seed);
  const order = [...rows, ...rows.slice(0, rows.length / 4)];
  for (let i = order.length - 1; i > 0; i--) {
    const j = randomBelow(random, i + 1);
    const [a, b] = [order[i], order[j]];
    if (a && b) [order[i], order[j]] = [b, a];
  }
  const table = createTable();
  for (const row of order) mergeRow(table, row);
  return table;
}
