/**
 * The file origins of a service: the paths on a host that its last deploy has copied into configs or secrets.
 * They have a row of their own, so recording them replaces no container, and a rollback leaves them as they
 * are (rule D6).
 */

import { flag, list, object, readIfValid, text } from '../../base/wire/shape.ts';
import { latestEntry, type Table } from '../../rows/records/table.ts';

export const FILE_ORIGINS_GROUP = 'Origins';

const origin = object({
  /** the name of the copy, and the version that was made of the path */
  name: text(300),
  version: text(100),
  host: text(100),
  path: text(4_096),
  /** that host mounts the path in place of this version */
  isMounted: flag,
});
export type FileOrigin = ReturnType<typeof origin>;

const shape = list(origin);

/** Undefined if no deploy has recorded any. */
export function storedFileOrigins(table: Table, id: string): FileOrigin[] | undefined {
  const value = latestEntry(table, 'service', id, FILE_ORIGINS_GROUP)?.body.value;
  return value ? readIfValid(shape, value, FILE_ORIGINS_GROUP) : undefined;
}
