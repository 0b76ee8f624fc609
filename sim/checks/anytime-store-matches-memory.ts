import type { State } from '../../protocol/base/state.ts';
import { isKindOnDisk } from '../../protocol/rows/records/index.ts';
import type { Host } from '../machine/host.ts';
import { type Check, remembering } from './check.ts';
import { isWell } from './steady.ts';
import { inTurn } from './truth.ts';

const recall = remembering(() => new WeakMap<State, string>());

/**
 * While nothing is being written, the disk holds the same rows as memory, except kinds that are never stored.
 */
export const storeMatchesMemory: Check = {
  name: 'the disk holds the same rows as memory',
  when: 'anytime',
  source: 'rule R8',
  look: (mesh, memory) =>
    inTurn(mesh, memory).flatMap(({ host, state }) => {
      if (!isWell(host) || host.disk.underWay.size > 0 || state.commands.readOnly !== null) return [];
      // Rows of other hosts wait for the next tick. After a restart the host would fetch them again.
      if (state.out.put.size + state.out.remove.size > 0) return [];
      const difference = differenceOf(host, state);
      const before = recall(memory).get(state);
      recall(memory).set(state, difference);
      // Report only a difference that lasts for two looks. A single look may fall between a failed write and
      // the agent's handling of it.
      return difference !== '' && difference === before ? [`${host.name}: ${difference}`] : [];
    }),
};

function differenceOf(host: Host, state: State): string {
  const [{ disk }, { table }] = [host, state];
  let lasting = 0;
  for (const [key, row] of table.rows) {
    if (!isKindOnDisk(row.kind)) continue;
    lasting += 1;
    const stored = disk.rows.get(key);
    if (!stored) return `${key} is not on the disk`;
    if (stored.seq !== row.seq || stored.epoch !== row.epoch) return `${key} is older on the disk`;
  }
  const isSame = lasting === disk.rows.size;
  return isSame ? '' : `${disk.rows.size} rows on the disk, ${lasting} in memory`;
}
