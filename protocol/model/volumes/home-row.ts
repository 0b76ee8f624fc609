/** Finds the row that counts among those that hosts have written about the home of a volume. */

import type { Hlc } from '../../base/time.ts';
import type { Entry } from '../../rows/records/kind.ts';
import { entriesOf, latest, type Table } from '../../rows/records/table.ts';
import { type VolumeBody, volumeId } from '../../rows/records/volume.ts';

/** The entry of `forgotten` that has the stamp of the last failover. Older hosts pass that list on, but would drop a field. */
export const FAILOVER = 'takeover:';

/** 0: the volume has never failed over. */
export const failoverIn = (home: VolumeBody | undefined): Hlc =>
  home?.forgotten.findLast(([host]) => host === FAILOVER)?.[1] ?? 0;

/** Returns the stamp of the choice that a row makes or repeats (rule D23). */
export const choiceStamp = ({ row, body }: Entry<VolumeBody>): Hlc =>
  Math.min(body.chosen ?? row.hlc, row.hlc);

const latestChoiceFirst = (a: Entry<VolumeBody>, b: Entry<VolumeBody>): number =>
  choiceStamp(b) - choiceStamp(a) || b.row.hlc - a.row.hlc || (a.row.origin > b.row.origin ? -1 : 1);

/** Returns the rows whose writers knew of the last failover, the latest choice first (rule F4). */
export function homeRows(table: Table, volume: string): readonly Entry<VolumeBody>[] {
  const all = entriesOf(table, 'volume', volumeId(volume));
  if (all.length < 2) return all;
  const last = Math.max(...all.map(({ body }) => failoverIn(body)));
  return all.filter(({ body }) => failoverIn(body) === last).sort(latestChoiceFirst);
}

export const latestHome = (table: Table, volume: string): VolumeBody | undefined =>
  homeRows(table, volume)[0]?.body;

/** Returns whether all tasks share the volume, according to the row that was written last, even if that row's choice of a home is outdated. */
export const latestSharing = (table: Table, volume: string): boolean | null =>
  latest(table, 'volume', volumeId(volume), 'home')?.body.isShared ?? null;
