/**
 * The store: every row by its key, and this host's own counters, in LevelDB. Each batch is synced before it
 * is confirmed.
 */
import { existsSync, readdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { Level } from 'level';
import type { StoreMeta } from '../../protocol/base/effect.ts';
import { tryOr } from '../../protocol/base/failures/try-or.ts';
import { decode, encode } from '../../protocol/base/wire/codec.ts';
import { dictionary, integer, object, optional, text } from '../../protocol/base/wire/shape.ts';
import { decodeRow, encodeRow } from '../../protocol/gossip/validate.ts';
import { type Row, rowKey } from '../../protocol/rows/records/row.ts';
import type { Log } from '../base/system/log.ts';
import type { StoreBatch } from './loop.ts';

const ROW = 'row!';
const META = 'meta';
/**
 * Largest stored row. Rows of this host that an earlier version wrote may be larger than what we accept from
 * others.
 */
const MAX_BODY_BYTES = 1024 * 1024;

/**
 * The core holds all rows itself, so LevelDB needs little of the 16 MB that it would take for writes and its
 * cache.
 */
const BUFFERS = { writeBufferSize: 512 * 1024, cacheSize: 64 * 1024 };

export interface StoredRows {
  rows: Row[];
  meta: StoreMeta;
}

export interface RowStore {
  held(): Promise<StoredRows>;
  persist(batch: StoreBatch): Promise<void>;
  close(): Promise<void>;
}

type Database = Level<string, Uint8Array>;

/**
 * Opens the store, and repairs it if it is damaged. A store that cannot be repaired is set aside, and other
 * hosts refill a new, empty store.
 */
export async function openRowStore(dataDir: string, log: Log): Promise<RowStore> {
  const path = join(dataDir, 'store');
  const level = await openOrRepair(path, log);
  return createStore(level, log);
}

async function openOrRepair(path: string, log: Log): Promise<Database> {
  try {
    return await openChecked(path);
  } catch (error) {
    if (causeCode(error) === 'LEVEL_LOCKED') {
      throw new Error(
        `${path} is in use: another shoal agent is running on this data directory (stop it, or use --data-dir)`,
      );
    }
    if (!isCorruption(error))
      throw new Error(
        `cannot open ${path}: ${causeText(error)} (check that the folder is writable and the disk has free space)`,
      );
    log('error', "the agent's database is damaged and is being repaired", { path, reason: causeText(error) });
  }
  try {
    // Only the Level of Node.js can repair, so the types of the package leave the method out.
    await (Level as unknown as { repair(path: string): Promise<void> }).repair(path);
    const level = await openChecked(path);
    log('warn', "the agent's database was repaired; any lost records will be copied from other hosts", {
      path,
    });
    return level;
  } catch (error) {
    const aside = freeName(`${path}.damaged`);
    renameSync(path, aside);
    log(
      'error',
      "the agent's database cannot be repaired: it was moved aside, and a new one will be filled from other hosts",
      {
        aside,
        reason: causeText(error),
      },
    );
    return openChecked(path);
  }
}

/**
 * Opens the store and reads all of it, since a damaged table opens without an error and fails only when read.
 */
async function openChecked(path: string): Promise<Database> {
  if (hasLostItsIndex(path))
    throw Object.assign(new Error('CURRENT is missing'), { code: 'LEVEL_CORRUPTION' });
  const level: Database = new Level(path, { keyEncoding: 'utf8', valueEncoding: 'view', ...BUFFERS });
  await level.open();
  try {
    for await (const _ of level.iterator()) {
      // reading is the check
    }
  } catch (error) {
    await level.close();
    throw error;
  }
  return level;
}

/**
 * True if the folder has tables but no file CURRENT. LevelDB would treat the folder as a new store and delete
 * the tables.
 */
const hasLostItsIndex = (path: string): boolean =>
  existsSync(path) &&
  !existsSync(join(path, 'CURRENT')) &&
  readdirSync(path).some((f) => /\.(ldb|log)$/.test(f));

function createStore(level: Database, log: Log): RowStore {
  return {
    held: () => readHeld(level, log),
    persist: async (batch) => {
      await level.batch(
        [
          ...batch.put.map((row) => ({
            type: 'put' as const,
            key: ROW + rowKey(row),
            value: encodeRow(row),
          })),
          ...batch.remove.map((key) => ({ type: 'del' as const, key: ROW + key })),
          { type: 'put' as const, key: META, value: encode(batch.meta) },
        ],
        { sync: true },
      );
    },
    close: () => level.close(),
  };
}

async function readHeld(level: Database, log: Log): Promise<StoredRows> {
  const rows: Row[] = [];
  for await (const [key, value] of level.iterator({ gte: ROW, lt: `${ROW}\uffff` })) {
    try {
      rows.push(decodeRow(value, MAX_BODY_BYTES));
    } catch (error) {
      log(
        'error',
        "a record in the agent's database is damaged and was skipped: other hosts will send it again",
        {
          key,
          reason: causeText(error),
        },
      );
    }
  }
  return { rows, meta: readMeta(await level.get(META)) };
}

const metaShape = object({
  epoch: integer(1),
  seq: integer(),
  hlc: integer(),
  addresses: optional(dictionary(integer())),
  lastSlots: optional(dictionary(text(256))),
});
const FIRST: StoreMeta = { epoch: 1, seq: 0, hlc: 0 };

function readMeta(value: Uint8Array | undefined): StoreMeta {
  if (!value) return { ...FIRST };
  return tryOr({ ...FIRST }, () => metaShape(decode(value), 'meta'));
}

function causeCode(error: unknown): string {
  const cause = error instanceof Error && error.cause instanceof Error ? error.cause : error;
  return cause instanceof Error && 'code' in cause ? String(cause.code) : '';
}

function causeText(error: unknown): string {
  const cause = error instanceof Error && error.cause instanceof Error ? error.cause : error;
  return cause instanceof Error ? (cause.message.split('\n')[0] ?? '') : String(cause);
}

const isCorruption = (error: unknown): boolean =>
  !WAITS.test(causeText(error)) &&
  (['LEVEL_CORRUPTION', 'LEVEL_IO_ERROR'].includes(causeCode(error)) ||
    /corrupt|missing files|no such file|does not exist/i.test(causeText(error)));

/**
 * Errors of the environment, which do not mean that the store is damaged. They must not start a repair: a
 * repair on a full disk would lose the newest rows.
 */
const WAITS =
  /no space left|quota exceeded|read-only file system|too many open files|permission denied|cannot allocate/i;

function freeName(base: string): string {
  let name = base;
  for (let i = 2; existsSync(name); i++) name = `${base}-${i}`;
  return name;
}
