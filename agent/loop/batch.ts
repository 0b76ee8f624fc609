/** Makes one synced write of the rows that a turn of the loop stores. */
import type { Effect, Meta } from '../../protocol/base/effect.ts';
import { type Row, type RowKey, rowKey } from '../../protocol/rows/records/row.ts';
import type { Batch } from './loop.ts';

/** Joins all persists of a turn into one batch, where later writes win. Null: the turn writes nothing. */
export function joinBatches(effects: Effect[]): Batch | null {
  // Most turns write nothing, and need no maps.
  if (!effects.some(({ kind }) => kind === 'persist')) return null;
  const put = new Map<RowKey, Row>();
  const remove = new Set<RowKey>();
  let meta: Meta | null = null;
  for (const effect of effects) {
    if (effect.kind !== 'persist') continue;
    for (const key of effect.remove) {
      put.delete(key);
      remove.add(key);
    }
    for (const row of effect.put) {
      put.set(rowKey(row), row);
      remove.delete(rowKey(row));
    }
    meta = effect.meta;
  }
  return meta && { put: [...put.values()], remove: [...remove], meta };
}
