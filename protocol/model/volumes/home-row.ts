/** Finds the row that counts among those that hosts have written about the home of a volume. */

import type { Hlc } from '../../base/time.ts';
import type { Entry } from '../../rows/records/kind.ts';
import { entriesOf, type Table } from '../../rows/records/table.ts';
import { type VolumeBody, volumeId } from '../../rows/records/volume.ts';

/** The entry of `forgotten` that has the stamp of the last failover. Older hosts pass that list on, but would drop a field. */
export const FAILOVER = 'takeover:';

/** 0: the volume has never failed over. */
export const failoverIn = (home: VolumeBody | undefined): Hlc =>
  home?.forgotten.findLast(([host]) => host === FAILOVER)?.[1] ?? 0;

/** Returns the rows whose writers knew of the last failover, the latest first (rule F4). */
export function homeRows(table: Table, volume: string): readonly Entry<VolumeBody>[] {
  const all = entriesOf(table, 'volume', volumeId(volume));
  if (all.length < 2) return all;
  const last = Math.max(...all.map(({ body }) => failoverIn(body)));
  return all
    .filter(({ body }) => failoverIn(body) === last)
    .sort((a, b) => b.row.hlc - a.row.hlc || (a.row.origin > b.row.origin ? -1 : 1));
}

export const latestHome = (table: Table, volume: string): VolumeBody | undefined =>
  homeRows(table, volume)[0]?.body;
