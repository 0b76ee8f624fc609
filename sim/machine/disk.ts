/**
 * A host's store. Batches are atomic and take some time; a crash may lose one, and a full disk refuses them.
 */
import type { StoreBatch } from '../../agent/loop/loop.ts';
import type { StoreMeta } from '../../protocol/base/effect.ts';
import { type Random, randomFraction } from '../../protocol/base/random.ts';
import type { Hlc, Millis } from '../../protocol/base/time.ts';
import { isKindOnDisk } from '../../protocol/rows/records/index.ts';
import { compareRows } from '../../protocol/rows/records/merge.ts';
import { type Row, type RowKey, rowKey } from '../../protocol/rows/records/row.ts';
import { after, type World } from '../world/world.ts';

export interface Disk {
  rows: Map<RowKey, Row>;
  meta: StoreMeta;
  isFull: boolean;
  /** the ends of writes that wait while the disk hangs; null if it does not hang */
  hung: (() => void)[] | null;
  /** added to the time of each sync */
  slowMs: Millis;
  /**
   * the disk reports writes as synced that are only in its cache; they survive the end of an agent but not a
   * power loss
   */
  lies: boolean;
  /** the data that writes have replaced since `lies` was set, oldest first */
  unsynced: Undo[];
  /** rows that were reported as synced and then lost with the power, the newest of each key */
  lost: Map<RowKey, Row>;
  /** how often the disk went back to an earlier content; its host may then use sequence numbers again */
  setbacks: number;
  /** services' rows that were lost in such a setback; the host may count these writes again */
  forgotten: Forgotten[];
  /** a copy made earlier, for `restoreSnapshot` */
  snapshot: Pick<Disk, 'rows' | 'meta'> | null;
  /**
   * the agent or machine ends at the next batch: before it is written, in the middle, or before the agent
   * learns of it
   */
  crashAt: 'before' | 'middle' | 'after' | null;
  /** true if a batch was cut off in the middle, until the next start notices it */
  isTorn: boolean;
  /** batches whose sync has not ended yet */
  underWay: Set<StoreBatch>;
  random: Random;
}

export interface Forgotten {
  row: Row;
  /** the store's clock after the loss: the host stamps later writes above this */
  since: Hlc;
}

interface Undo {
  rows: [RowKey, Row | undefined][];
  meta: StoreMeta;
}

const SYNC_MS = { least: 0.5, spread: 4 };
const NEW_META: StoreMeta = { epoch: 1, seq: 0, hlc: 0 };

export const createDisk = (random: Random): Disk => ({
  rows: new Map(),
  meta: NEW_META,
  isFull: false,
  hung: null,
  slowMs: 0,
  lies: false,
  unsynced: [],
  lost: new Map(),
  setbacks: 0,
  forgotten: [],
  snapshot: null,
  crashAt: null,
  isTorn: false,
  underWay: new Set(),
  random,
});

export function write(
  world: World,
  disk: Disk,
  batch: StoreBatch,
  done: (error: string | null) => void,
): void {
  disk.underWay.add(batch);
  const end = (): void => {
    if (!disk.underWay.delete(batch)) return;
    if (disk.isFull) return done('no space left on device');
    apply(disk, batch);
    done(null);
  };
  // The writes of an idle loop draw no number, so that they do not shift the times of a recorded run.
  const spreadMs = batch.isProbe ? 0 : SYNC_MS.spread * randomFraction(disk.random);
  after(world, SYNC_MS.least + disk.slowMs + spreadMs, () => {
    if (disk.hung) disk.hung.push(end);
    else end();
  });
}

/** From now on no write ends. Reads still work, as on a frozen file system. */
export function hang(disk: Disk): void {
  disk.hung ??= [];
}

/** Finishes the writes that have waited. */
export function endHang(disk: Disk): void {
  const waiting = disk.hung ?? [];
  disk.hung = null;
  for (const end of waiting) end();
}

/** Ends all writes under way, as the process or the machine has ended. Each batch is written or lost. */
export function crash(disk: Disk): void {
  for (const batch of disk.underWay)
    if (!disk.isFull && randomFraction(disk.random) < 0.5) apply(disk, batch);
  disk.underWay.clear();
}

/**
 * Ends the agent at the batch that `crashAt` is about. LevelDB's checksum drops a half-written batch as a
 * whole.
 */
export function crashAtBoundary(disk: Disk, batch: StoreBatch): void {
  disk.isTorn = disk.crashAt === 'middle';
  if (disk.crashAt === 'after' && !disk.isFull) apply(disk, batch);
  disk.crashAt = null;
}

/** Takes back all writes that were only in the cache, as the power is gone. Returns how many were lost. */
export function loseUnsynced(disk: Disk): number {
  const lost = disk.unsynced;
  const before = new Map(disk.rows);
  for (const { rows, meta } of lost.toReversed()) {
    for (const [key, row] of rows) {
      const gone = disk.rows.get(key);
      const earlier = disk.lost.get(key);
      if (gone && (!earlier || compareRows(gone, earlier) > 0)) disk.lost.set(key, gone);
      if (row) disk.rows.set(key, row);
      else disk.rows.delete(key);
    }
    disk.meta = meta;
  }
  if (lost.length > 0) beginAnew(disk, before);
  return lost.length;
}

/** Ends the fault `lies`: all writes so far count as synced, and later syncs are real. */
export function syncTruly(disk: Disk): void {
  disk.lies = false;
  disk.unsynced = [];
}

export function keepSnapshot(disk: Disk): void {
  disk.snapshot = { rows: new Map(disk.rows), meta: { ...disk.meta } };
}

export function restoreSnapshot(disk: Disk): void {
  if (!disk.snapshot) return;
  const before = disk.rows;
  disk.rows = new Map(disk.snapshot.rows);
  disk.meta = { ...disk.snapshot.meta };
  beginAnew(disk, before);
}

/** Records that the disk went back to an earlier content, and which rows of services it lost. */
function beginAnew(disk: Disk, before: ReadonlyMap<RowKey, Row>): void {
  disk.setbacks += 1;
  disk.unsynced = [];
  for (const [key, row] of before)
    if (row.kind === 'service' && disk.rows.get(key) !== row)
      disk.forgotten.push({ row, since: disk.meta.hlc });
}

/**
 * Drops one in `every` rows and keeps the counters, like a store that was repaired (rule R6). Returns how
 * many were lost.
 */
export function dropRows(disk: Disk, every: number, first: number): number {
  const before = new Map(disk.rows);
  const lost = [...disk.rows.keys()].filter((_, at) => at % every === first % every);
  for (const key of lost) disk.rows.delete(key);
  beginAnew(disk, before);
  return lost.length;
}

export function wipe(disk: Disk): void {
  const before = disk.rows;
  disk.rows = new Map();
  disk.meta = NEW_META;
  beginAnew(disk, before);
}

export const read = (disk: Disk): { rows: Row[]; meta: StoreMeta } => ({
  rows: [...disk.rows.values()],
  meta: { ...disk.meta },
});

function apply(disk: Disk, batch: StoreBatch): void {
  if (disk.lies) {
    const keys = [...batch.remove, ...batch.put.map(rowKey)];
    disk.unsynced.push({ rows: keys.map((key) => [key, disk.rows.get(key)]), meta: disk.meta });
  }
  for (const key of batch.remove) disk.rows.delete(key);
  for (const row of batch.put) {
    if (!isKindOnDisk(row.kind)) continue;
    disk.rows.set(rowKey(row), row);
  }
  disk.meta = { ...batch.meta };
}
