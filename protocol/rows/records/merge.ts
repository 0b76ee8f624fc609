/**
 * Merges rows as a CRDT, a map of last-writer-wins registers. Of two rows with one key the later one stays,
 * and each kind has a rule by which other rows void its rows. So order and repetition do not matter
 * (rule R15).
 */
import type { HostId } from '../../base/identity.ts';
import { decode } from '../../base/wire/codec.ts';
import { isKindName, type KindName, RECORD_KINDS } from './index.ts';
import type { RecordKind, RowEntry } from './kind.ts';
import { compareOperatorRows, compareOwnerRows, type Row, type RowKey, rowKey } from './row.ts';
import {
  countOriginBytes,
  entriesOfOrigin,
  hasEntry,
  insertEntry,
  removeRow,
  rowIds,
  type Table,
  updateDigest,
} from './table.ts';

type MergeResult =
  /** the row is stored now; `dropped` lists the rows that it replaced or voided */
  | { outcome: 'held'; dropped: Row[] }
  /** an equal or newer row is stored already */
  | { outcome: 'known' }
  /** stored rows void the row; an older row with its key is dropped too */
  | { outcome: 'void'; dropped: Row[] }
  | { outcome: 'refused'; why: string };

/** Merges one row whose signature has been checked. */
export function mergeRow(table: Table, row: Row): MergeResult {
  const key = rowKey(row);
  const held = table.rows.get(key);
  if (held && compareRows(row, held) <= 0) return { outcome: 'known' };
  const parsed = parseBody(row);
  if ('why' in parsed) return { outcome: 'refused', why: parsed.why };
  const dropped: Row[] = [];
  if (held) dropped.push(removeRow(table, held));
  const entry: RowEntry = { row, body: parsed.body };
  if (isVoid(table, entry)) return { outcome: 'void', dropped };
  insertEntry(table, key, entry);
  dropped.push(...dropVoided(table, entry));
  return { outcome: 'held', dropped };
}

/**
 * Compares rows of one key; the later one wins. Operators' rows go by stamp, all others by (epoch, sequence).
 */
export function compareRows(a: Row, b: Row): number {
  return isKindName(a.kind) && RECORD_KINDS[a.kind].writer === 'operator'
    ? compareOperatorRows(a, b)
    : compareOwnerRows(a, b);
}

/**
 * Stores a row that must not be read yet. The row counts in the digest, so that repair does not fetch
 * it again and again (rule R13).
 */
export function holdBackFutureRow(table: Table, row: Row): boolean {
  const key = rowKey(row);
  const held = table.aside.get(key);
  if (held && compareRows(row, held) <= 0) return false;
  if (held) takeHeldBackRow(table, key);
  table.aside.set(key, row);
  countOriginBytes(table, row, 1);
  updateDigest(table, row);
  return true;
}

export function takeHeldBackRow(table: Table, key: RowKey): Row | undefined {
  const row = table.aside.get(key);
  if (!row) return undefined;
  table.aside.delete(key);
  countOriginBytes(table, row, -1);
  updateDigest(table, row);
  return row;
}

type Parsed = { body: unknown } | { why: string };

/**
 * The body of a row of an unknown kind. The body is empty even if this code could read it, as for hosts of
 * older versions in the simulator.
 */
const UNKNOWN_BODY: Parsed = { body: {} };

/**
 * Parsed bodies by row, since neither ever changes. The simulated hosts of one process thus read each row
 * once.
 */
const parsed = new WeakMap<Row, Parsed>();

function parseBody(row: Row): Parsed {
  if (!isKindName(row.kind)) return UNKNOWN_BODY;
  const known = parsed.get(row);
  if (known) return known;
  const found = readBody(row, row.kind);
  parsed.set(row, found);
  return found;
}

function readBody(row: Row, name: KindName): Parsed {
  const kind: RecordKind<unknown> = RECORD_KINDS[name];
  if (!kind.mayWrite(row.id, row.group, row.origin))
    return { why: 'the host that signed this row has no right to write it' };
  try {
    return { body: kind.parse(decode(row.body), '') };
  } catch (error) {
    return { why: error instanceof Error ? error.message : 'unreadable body' };
  }
}

function isVoid(table: Table, entry: RowEntry): boolean {
  const kind = kindOf(entry.row.kind);
  // Rows of unknown kinds are only kept and passed on. This version cannot know whether such rows end with
  // their host.
  if (!kind) return false;
  if (kind.writer === 'owner' && !kind.outlivesOrigin && isOfEndedEpoch(table, entry.row)) return true;
  return kind.isVoid?.(entry, table) ?? false;
}

/**
 * True if the row's host has lost its store since, or was removed. The certificate of a removed host stays;
 * without it no later host could verify what was deployed there.
 */
const isOfEndedEpoch = (table: Table, row: Row): boolean =>
  row.epoch < (table.epochs.get(row.origin) ?? 0) ||
  (row.kind !== 'member' && isRemovedHost(table, row.origin));

/** True if operators removed the host. Such a host may write nothing more about itself (rule T2). */
export const isRemovedHost = (table: Table, host: HostId): boolean => removedHosts(table).has(host);

export function removedHosts(table: Table): ReadonlySet<HostId> {
  table.removedHosts ??= new Set(
    rowIds(table, 'node').filter((id) => hasEntry(table, 'node', id, 'removed')),
  );
  return table.removedHosts;
}

const kindOf = (name: string): RecordKind<unknown> | undefined =>
  isKindName(name) ? (RECORD_KINDS[name] as RecordKind<unknown>) : undefined;

function dropVoided(table: Table, entry: RowEntry): Row[] {
  const candidates = [...(kindOf(entry.row.kind)?.affects?.(entry, table) ?? [])];
  if (noteEpoch(table, entry.row)) candidates.push(...entriesOfOrigin(table, entry.row.origin));
  const dropped: Row[] = [];
  for (const candidate of candidates) {
    if (candidate.row !== entry.row && table.rows.get(rowKey(candidate.row)) === candidate.row) {
      if (isVoid(table, candidate)) dropped.push(removeRow(table, candidate.row));
    }
  }
  return dropped;
}

/**
 * Notes a higher epoch, which only a new row of the host's certificate can begin. That row is stored and
 * repaired everywhere, so all hosts void the same older rows.
 */
function noteEpoch(table: Table, row: Row): boolean {
  if (row.kind !== 'member' || row.epoch <= (table.epochs.get(row.origin) ?? 0)) return false;
  table.epochs.set(row.origin, row.epoch);
  return true;
}
