/**
 * The note that an automatic update leaves at each of its services. The update's rows have a stamp just above
 * that of the version which they replace (rule I2), so only this note has their time.
 */

import { type Hlc, hlcWall, MAX_DATE_MS, type Millis } from '../../base/time.ts';
import { integer, list, object, readIfValid, text } from '../../base/wire/shape.ts';
import { latestEntry, type Table } from '../../rows/records/table.ts';

// Hosts of all versions report no events for groups that begin with `Former.`.
export const AUTO_UPDATE_GROUP = 'Former.auto';
/** the digests that a service had refused at the time of the backup from which it was restored */
export const REFUSED_DIGESTS_GROUP = 'Former.auto-refused';

export const MAX_TRIED_DIGESTS = 10;
export const MAX_REFUSED_DIGESTS = 30;

const shape = object({
  /** the new image, with tag and digest */
  image: text(600),
  at: integer(0, MAX_DATE_MS),
  /** the digests of this and of earlier automatic updates, the latest first */
  tried: list(text(140), MAX_TRIED_DIGESTS),
});
export type AutoUpdateValue = ReturnType<typeof shape>;

export interface AutoUpdateRecord extends AutoUpdateValue {
  stamp: Hlc;
}

/** Returns the last automatic update of a service, even if an operator has changed the service since. */
export function lastAutoUpdateOf(table: Table, id: string): AutoUpdateRecord | undefined {
  const entry = latestEntry(table, 'service', id, AUTO_UPDATE_GROUP);
  const value = entry && readIfValid(shape, entry.body.value, AUTO_UPDATE_GROUP);
  return value && { ...value, stamp: entry.row.hlc };
}

export const isSameAutoUpdate = (a: AutoUpdateRecord | undefined, b: AutoUpdateRecord | undefined): boolean =>
  a !== undefined && a.image === b?.image && a.at === b.at;

/** Returns when the change of a service with this stamp was made. */
export function serviceChangedAt(table: Table, id: string, stamp: Hlc): Millis {
  const auto = lastAutoUpdateOf(table, id);
  return auto?.stamp === stamp ? auto.at : hlcWall(stamp);
}

export function restoredRefusedDigests(table: Table, id: string): string[] {
  const entry = latestEntry(table, 'service', id, REFUSED_DIGESTS_GROUP);
  return (
    (entry && readIfValid(list(text(140), MAX_REFUSED_DIGESTS), entry.body.value, REFUSED_DIGESTS_GROUP)) ??
    []
  );
}
