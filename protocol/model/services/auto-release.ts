/**
 * The note that an automatic update leaves at each of its services. The update's rows have a stamp just above that of the version
 * which they replace (rule I2), so only this note has their time.
 */

import { type Hlc, hlcWall, LAST_DATE_MS, type Millis } from '../../base/time.ts';
import { integer, list, object, readStored, text } from '../../base/wire/shape.ts';
import type { Generation } from '../../rows/records/generation.ts';
import { latest, type Table } from '../../rows/records/table.ts';

// Hosts of all versions report no events for groups that begin with `Former.`.
export const AUTO_GROUP = 'Former.auto';
/** the generation at which an operator has ended the service's automatic updates */
export const ENDED_GROUP = 'Former.auto-ended';
/** the digests that a service had refused at the time of the backup from which it was restored */
export const REFUSED_GROUP = 'Former.auto-refused';

export const MAX_TRIED = 10;
export const MAX_REFUSED = 30;

const shape = object({
  /** the new image, with tag and digest */
  image: text(600),
  at: integer(0, LAST_DATE_MS),
  /** the digests of this and of earlier automatic updates, the latest first */
  tried: list(text(140), MAX_TRIED),
});
export type AutoValue = ReturnType<typeof shape>;

export interface AutoRelease extends AutoValue {
  stamp: Hlc;
}

/** Returns the last automatic update of a service, even if an operator has changed the service since. */
export function autoReleaseOf(table: Table, id: string): AutoRelease | undefined {
  const entry = latest(table, 'service', id, AUTO_GROUP);
  const value = entry && readStored(shape, entry.body.value, AUTO_GROUP);
  return value && { ...value, stamp: entry.row.hlc };
}

export const isSameRelease = (a: AutoRelease | undefined, b: AutoRelease | undefined): boolean =>
  a !== undefined && a.image === b?.image && a.at === b.at;

/** Returns when the change of a service with this stamp was made. */
export function changedAt(table: Table, id: string, stamp: Hlc): Millis {
  const auto = autoReleaseOf(table, id);
  return auto?.stamp === stamp ? auto.at : hlcWall(stamp);
}

/** Returns the generation that an operator wanted to keep, if the last automatic update did not know of that (rule I2). */
export function keptDespite(table: Table, id: string, { stamp }: AutoRelease): Generation | undefined {
  const entry = latest(table, 'service', id, ENDED_GROUP);
  return entry && entry.row.hlc > stamp ? readStored(text(80), entry.body.value, ENDED_GROUP) : undefined;
}

export function refusedInBackup(table: Table, id: string): string[] {
  const entry = latest(table, 'service', id, REFUSED_GROUP);
  return (entry && readStored(list(text(140), MAX_REFUSED), entry.body.value, REFUSED_GROUP)) ?? [];
}
