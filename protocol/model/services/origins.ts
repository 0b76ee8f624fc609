/** The file origins of a service: the paths on a host that its last deploy has copied into configs or secrets. They have a row of their own, so recording them replaces no container, and a rollback leaves them as they are (rule D6). */

import { flag, list, object, readStored, text } from '../../base/wire/shape.ts';
import { latest, type Table } from '../../rows/records/table.ts';

export const ORIGINS_GROUP = 'Origins';

const origin = object({
  /** the name of the copy, and the version that was made of the path */
  name: text(300),
  version: text(100),
  host: text(100),
  path: text(4_096),
  /** that host mounts the path in place of this version */
  isMounted: flag,
});
export type Origin = ReturnType<typeof origin>;

const shape = list(origin);

/** Undefined if no deploy has recorded any. */
export function storedOrigins(table: Table, id: string): Origin[] | undefined {
  const value = latest(table, 'service', id, ORIGINS_GROUP)?.body.value;
  return value ? readStored(shape, value, ORIGINS_GROUP) : undefined;
}
