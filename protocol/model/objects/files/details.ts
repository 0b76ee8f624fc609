/**
 * The labels of a config or secret, and when it was first made. Each new version inherits both from the
 * previous version.
 */

import type { State } from '../../../base/state.ts';
import { type Hlc, hlcOfStamp, hlcWall } from '../../../base/time.ts';
import { integer, object, readIfValid } from '../../../base/wire/shape.ts';
import { FILE_GROUPS } from '../../../rows/records/object.ts';
import { latestEntry, type Table } from '../../../rows/records/table.ts';
import { writeAtCommandStamp } from '../../../rows/records/write.ts';
import { labelsShape } from '../types/shapes.ts';

const shape = object({ labels: labelsShape, createdAt: integer() });
type FileDetails = ReturnType<typeof shape>;

function readDetails(table: Table, id: string): FileDetails | undefined {
  return readIfValid(shape, latestEntry(table, 'service', id, FILE_GROUPS.details)?.body.value, '');
}

/** Returns defaults unless a Docker client has written the file: only such files have a row with details. */
export const fileDetailsOf = (table: Table, id: string): FileDetails =>
  readDetails(table, id) ?? { labels: {}, createdAt: hlcWall(hlcOfStamp(id)) };

export const writeFileDetails = (state: State, id: string, value: FileDetails): void =>
  writeAtCommandStamp(state, 'service', id, FILE_GROUPS.details, { writes: 1, value });

export function copyFileDetails(state: State, from: string, to: string): void {
  const details = readDetails(state.table, from);
  if (details) writeFileDetails(state, to, details);
}

/** The stamp of the last change of content or labels. */
export const fileChangedAt = (table: Table, id: string): Hlc =>
  Math.max(
    ...[FILE_GROUPS.about, FILE_GROUPS.details].map(
      (group) => latestEntry(table, 'service', id, group)?.row.hlc ?? 0,
    ),
  );
