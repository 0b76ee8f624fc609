/**
 * The labels of a config or secret, and when it was first made. Each new version inherits both from the
 * previous version.
 */

import type { State } from '../../../base/state.ts';
import { type Hlc, hlcWall, stampedAt } from '../../../base/time.ts';
import { integer, object, readStored } from '../../../base/wire/shape.ts';
import { FILE_GROUPS } from '../../../rows/records/object.ts';
import { latest, type Table } from '../../../rows/records/table.ts';
import { writeAt } from '../../../rows/records/write.ts';
import { labelsCheck } from '../types/shapes.ts';

const shape = object({ labels: labelsCheck, createdAt: integer() });
type Details = ReturnType<typeof shape>;

function readDetails(table: Table, id: string): Details | undefined {
  return readStored(shape, latest(table, 'service', id, FILE_GROUPS.details)?.body.value, '');
}

/** Returns defaults unless a Docker client has written the file: only such files have a row with details. */
export const detailsOf = (table: Table, id: string): Details =>
  readDetails(table, id) ?? { labels: {}, createdAt: hlcWall(stampedAt(id)) };

export const writeDetails = (state: State, id: string, value: Details): void =>
  writeAt(state, 'service', id, FILE_GROUPS.details, { writes: 1, value });

export function passDetailsOn(state: State, from: string, to: string): void {
  const details = readDetails(state.table, from);
  if (details) writeDetails(state, to, details);
}

/** The stamp of the last change of content or labels. */
export const changedAt = (table: Table, id: string): Hlc =>
  Math.max(
    ...[FILE_GROUPS.about, FILE_GROUPS.details].map(
      (group) => latest(table, 'service', id, group)?.row.hlc ?? 0,
    ),
  );
