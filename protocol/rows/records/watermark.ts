/**
 * Replaces the tombstones of removed services once all members know of them: a list of the services that
 * exist (rule W1). A service that was created before `upTo` and is not on the list was removed, even if some
 * host still sends its rows.
 */

import { type Hlc, hlcOfStamp } from '../../base/time.ts';
import { integer, list, object, text } from '../../base/wire/shape.ts';
import type { RecordKind, RowEntry } from './kind.ts';
import { rowKey } from './row.ts';
import { entriesOf, entriesOfService, rowIds, type Table } from './table.ts';

/** Number of ids that fit into one row. If more services exist, the tombstones stay. */
export const MAX_WATERMARK_SERVICES = 2_000;

/** `upTo`: the stamp up to which the list is complete */
const parse = object({ upTo: integer(), living: list(text(30), MAX_WATERMARK_SERVICES) });
export type WatermarkBody = ReturnType<typeof parse>;

export const WATERMARK_ROW = { id: 'services', group: 'living' } as const;

export const watermarkKind: RecordKind<WatermarkBody> = {
  writer: 'operator',
  retention: 'disk',
  parse,
  mayWrite: (id, group) => id === WATERMARK_ROW.id && group === WATERMARK_ROW.group,
  isVoid: (entry, table) => watermarks(table).some((other) => replaces(other, entry)),
  affects: (entry, table) => [...watermarks(table), ...collectedBy(entry, table)],
};

/** True if the service was removed and its tombstone has been collected. */
export const isTombstoneCollected = (table: Table, service: string): boolean =>
  watermarks(table).some((entry) => ends(entry, service));

const watermarks = (table: Table): readonly RowEntry<WatermarkBody>[] =>
  entriesOf(table, 'watermark', WATERMARK_ROW.id);

const ends = (entry: RowEntry<WatermarkBody>, service: string): boolean =>
  hlcOfStamp(service) <= endOf(entry) && !entry.body.living.includes(service);

/**
 * The last moment that the watermark covers. No row can remove services that were created after the row
 * itself.
 */
const endOf = ({ row, body }: RowEntry<WatermarkBody>): Hlc => Math.min(row.hlc, body.upTo);

/**
 * True if `entry` removes all services that `other` removes. If two watermarks are equal, the one with the
 * lower key stays.
 */
const replaces = (entry: RowEntry<WatermarkBody>, other: RowEntry<WatermarkBody>): boolean =>
  entry.row !== other.row &&
  includes(entry, other) &&
  (!includes(other, entry) || rowKey(entry.row) < rowKey(other.row));

const includes = (entry: RowEntry<WatermarkBody>, other: RowEntry<WatermarkBody>): boolean =>
  endOf(entry) >= endOf(other) &&
  entry.body.living.every((id) => hlcOfStamp(id) > endOf(other) || other.body.living.includes(id));

function collectedBy(entry: RowEntry<WatermarkBody>, table: Table): RowEntry[] {
  const ids = new Set([...rowIds(table, 'service'), ...table.byService.keys()]);
  return [...ids]
    .filter((id) => ends(entry, id))
    .flatMap((id) => [...entriesOf(table, 'service', id), ...entriesOfService(table, id)]);
}
