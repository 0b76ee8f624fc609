/** Writes what a backup knows beside specifications: lost volumes (rule D22), and which service succeeds which (rule D16). */

import type { Command } from '../../../base/input.ts';
import type { State } from '../../../base/state.ts';
import { idOfName } from '../../../model/services/read.ts';
import { writeGroup } from '../../../model/services/write.ts';
import { writeHome, writeSharing } from '../../../model/volumes/home.ts';
import { lostHome } from '../../../model/volumes/lost.ts';
import { SUCCEEDS_GROUP } from '../../../model/volumes/writers.ts';

export function loseVolume(
  state: State,
  { volume, hostName, isShared }: Extract<Command, { command: 'loseVolume' }>,
): null {
  writeHome(state, volume, lostHome(hostName), true);
  if (isShared !== undefined) writeSharing(state, volume, isShared);
  return null;
}

/** Call this in the batch that creates the services. Otherwise both would start on one volume, as services of one file. */
export function restoreSuccessions(state: State, succeeds: Readonly<Record<string, string[]>> = {}): void {
  for (const [name, former] of Object.entries(succeeds)) {
    const id = idOfName(state.table, name);
    const ids = former.flatMap((other) => idOfName(state.table, other) ?? []);
    if (id !== undefined && ids.length > 0) writeGroup(state, id, SUCCEEDS_GROUP, ids);
  }
}
