/** Writes what a backup knows beside specifications: lost volumes (rule D22), and which service succeeds which (rule D16). */

import { writeHome, writeSharing } from '../data/volumes/home.ts';
import { lostHome } from '../data/volumes/lost.ts';
import { SUCCEEDS_GROUP } from '../data/volumes/writers.ts';
import type { Command } from '../input.ts';
import { idOfName } from '../services/read.ts';
import { writeGroup } from '../services/write.ts';
import type { State } from '../state.ts';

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
