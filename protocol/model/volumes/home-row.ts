/** Finds the row that counts among those that hosts have written about the home of a volume. */

import type { Hlc } from '../../base/time.ts';
import type { Entry } from '../../rows/records/kind.ts';
import { entriesOf, type Table } from '../../rows/records/table.ts';
import { type VolumeBody, volumeId } from '../../rows/records/volume.ts';

/** The entry of `forgotten` that has the stamp of the last takeover. Older hosts pass that list on, but would drop a field. */
export const TAKEOVER = 'takeover:';

/** 0: no standby has ever taken over. */
export const takeoverIn = (home: VolumeBody | undefined): Hlc =>
  home?.forgotten.findLast(([host]) => host === TAKEOVER)?.[1] ?? 0;

/** Returns the rows whose writers knew of the last takeover, the latest first (rule F4). */
export function homeRows(table: Table, volume: string): readonly Entry<VolumeBody>[] {
  const all = entriesOf(table, 'volume', volumeId(volume));
  if (all.length < 2) return all;
  const last = Math.max(...all.map(({ body }) => takeoverIn(body)));
  return all
    .filter(({ body }) => takeoverIn(body) === last)
    .sort((a, b) => b.row.hlc - a.row.hlc || (a.row.origin > b.row.origin ? -1 : 1));
}

export const latestHome = (table: Table, volume: string): VolumeBody | undefined =>
  homeRows(table, volume)[0]?.body;
