/** Writes this host's row about the standbys of a volume. */

import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { standbyRow } from '../../model/volumes/standbys.ts';
import type { StandbyBody } from '../../rows/records/standby.ts';
import { rowIds } from '../../rows/records/table.ts';
import { volumeNameOfRowId, volumeRowId } from '../../rows/records/volume.ts';
import { writeRow } from '../../rows/records/write.ts';

const EMPTY: StandbyBody = { plan: null, accepts: null, held: null };

/** Writes nothing if the row says so already. */
export function writeStandbyRow(state: State, volume: string, change: Partial<StandbyBody>): void {
  const before = standbyRow(state, volume, state.self) ?? EMPTY;
  const after = { ...before, ...change };
  if (!sameValue(before, after)) writeRow(state, 'standby', volumeRowId(volume), state.self, after);
}

/** Lists the volumes that have or once had standbys. */
export const volumesWithStandbyRows = ({ table }: State): string[] =>
  rowIds(table, 'standby').map(volumeNameOfRowId);
