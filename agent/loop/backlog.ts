/** The changes that a read-only host stores once its disk works again (rule R8). */
import { type Row, type RowKey, rowKey } from '../../protocol/rows/records/row.ts';
import type { StoreBatch } from './loop.ts';

export interface WriteBacklog {
  put: Map<RowKey, Row>;
  remove: Set<RowKey>;
}

export const createWriteBacklog = (): WriteBacklog => ({ put: new Map(), remove: new Set() });

/** Keeps rows in memory until the store works again. They are never confirmed to other hosts. */
export function addToBacklog(backlog: WriteBacklog, batch: StoreBatch): void {
  for (const row of batch.put) {
    backlog.put.set(rowKey(row), row);
    backlog.remove.delete(rowKey(row));
  }
  for (const key of batch.remove) {
    backlog.put.delete(key);
    backlog.remove.add(key);
  }
}

/**
 * Queues the writes that undo a hung write, which may reach the disk after the core was reloaded from the
 * rows `held`. No other host knows of that write, and its decisions may be hours old by then. If it ended
 * before the reload, `held` has its rows, and they stay.
 */
export function queueWriteUndo(backlog: WriteBacklog, hung: StoreBatch, held: readonly Row[]): void {
  const before = new Map(held.map((row) => [rowKey(row), row]));
  for (const key of [...hung.put.map(rowKey), ...hung.remove]) {
    const row = before.get(key);
    if (row) backlog.put.set(key, row);
    else backlog.remove.add(key);
  }
}
