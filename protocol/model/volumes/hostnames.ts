/** Reads and writes the hostnames that belong to a volume (rule D24). */

import type { State } from '../../base/state.ts';
import { MAX_DATE_MS } from '../../base/time.ts';
import { MAX_HOSTNAMES, type TaskHostnames } from '../../rows/records/hostname.ts';
import { entriesOf } from '../../rows/records/table.ts';
import { volumeRowId } from '../../rows/records/volume.ts';
import { writeRow } from '../../rows/records/write.ts';

/** Docker takes no other name. */
const HOSTNAME = /^[a-zA-Z0-9][\w.-]{0,63}$/;

const rowsOf = ({ table }: State, volume: string) =>
  entriesOf(table, 'hostname', volumeRowId(volume)).toSorted(
    (a, b) => a.body.at - b.body.at || (a.row.origin < b.row.origin ? -1 : 1),
  );

export const volumeHostnames = (state: State, volume: string): TaskHostnames => [
  ...new Map(rowsOf(state, volume).flatMap(({ body }) => body.names)),
];

/** Adds or changes these names. Writes nothing if they are in force already. */
export function writeVolumeHostnames(state: State, volume: string, given: TaskHostnames): null {
  const known = new Map(volumeHostnames(state, volume));
  const changed = given.filter(
    ([task, name]) => known.get(task) !== name && task.length <= 400 && HOSTNAME.test(name),
  );
  if (changed.length === 0) return null;
  const at = Math.min(
    MAX_DATE_MS,
    Math.max(Math.floor(state.wall), (rowsOf(state, volume).at(-1)?.body.at ?? 0) + 1),
  );
  const names = [...new Map([...known, ...changed])].slice(-MAX_HOSTNAMES);
  writeRow(state, 'hostname', volumeRowId(volume), state.self, { at, names });
  return null;
}

export const copyVolumeHostnames = (state: State, from: string, to: string): null =>
  writeVolumeHostnames(state, to, volumeHostnames(state, from));
