/** Finds the row that counts among those that hosts have written about the home of a volume. */

import type { Hlc } from '../../base/time.ts';
import type { RowEntry } from '../../rows/records/kind.ts';
import { entriesOf, latestEntry, type Table } from '../../rows/records/table.ts';
import { type VolumeBody, volumeRowId } from '../../rows/records/volume.ts';

/** The entry of `forgotten` that has the stamp of the last failover. */
export const FAILOVER_STAMP_KEY = 'takeover:';

/** 0: the volume has never failed over. */
export const failoverStampIn = (home: VolumeBody | undefined): Hlc =>
  home?.forgotten.findLast(([host]) => host === FAILOVER_STAMP_KEY)?.[1] ?? 0;

/** Returns the stamp of the choice that a row makes or repeats (rule D23). */
export const homeChoiceStamp = ({ row, body }: RowEntry<VolumeBody>): Hlc =>
  Math.min(body.chosen ?? row.hlc, row.hlc);

const latestChoiceFirst = (a: RowEntry<VolumeBody>, b: RowEntry<VolumeBody>): number =>
  homeChoiceStamp(b) - homeChoiceStamp(a) || b.row.hlc - a.row.hlc || (a.row.origin > b.row.origin ? -1 : 1);

/** Returns the rows whose writers knew of the last failover, the latest choice first (rule F4). */
export function homeRows(table: Table, volume: string): readonly RowEntry<VolumeBody>[] {
  const all = entriesOf(table, 'volume', volumeRowId(volume));
  if (all.length < 2) return all;
  const last = Math.max(...all.map(({ body }) => failoverStampIn(body)));
  return all.filter(({ body }) => failoverStampIn(body) === last).sort(latestChoiceFirst);
}

export const latestHomeRow = (table: Table, volume: string): VolumeBody | undefined =>
  homeRows(table, volume)[0]?.body;

/**
 * Returns whether all tasks share the volume, according to the row that was written last, even if that row's
 * choice of a home is outdated.
 */
export const latestSharedFlag = (table: Table, volume: string): boolean | null =>
  latestEntry(table, 'volume', volumeRowId(volume), 'home')?.body.isShared ?? null;
