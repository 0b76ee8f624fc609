/**
 * A service: Docker's ServiceSpec in field groups, so that changes of different groups at the same time are
 * all kept.
 */

import { flag, integer, object, optional } from '../../base/wire/shape.ts';
import { HOST_PORTS_GROUP, TASK_TEMPLATE_GROUP } from './generation.ts';
import type { RecordKind } from './kind.ts';
import { entriesOf, entriesOfService, hasEntry, type Table } from './table.ts';
import { isTombstoneCollected } from './watermark.ts';

/**
 * `writes`: how many rows this origin has written for this service, this one included (rule R4).
 * `value`: the content of the group.
 * `isRepeat`: the writer had this value already, and wrote it only so that its release wins as a whole
 * (rule R2).
 */
const shape = object({ writes: integer(1), value: (value: unknown) => value, isRepeat: optional(flag) });
export type ServiceBody = { writes: number; value: unknown; isRepeat?: boolean | undefined };

export const REMOVED_GROUP = 'removed';

export const isRemovedService = (table: Table, id: string): boolean =>
  hasEntry(table, 'service', id, REMOVED_GROUP) || isTombstoneCollected(table, id);

/**
 * Ids are creation stamps of 25 characters (time.ts). They must not contain the marks that separate the parts
 * of slots and claims.
 */
const ID = /^[^.|]{1,30}$/;

export const serviceKind: RecordKind<ServiceBody> = {
  writer: 'operator',
  retention: 'disk',
  parse: shape,
  mayWrite: (id) => ID.test(id),
  isVoid: (entry, table) =>
    isTombstoneCollected(table, entry.row.id) ||
    (entry.row.group !== REMOVED_GROUP && hasEntry(table, 'service', entry.row.id, REMOVED_GROUP)),
  affects: (entry, table) => {
    const { id, group } = entry.row;
    if (group === REMOVED_GROUP) return [...entriesOf(table, 'service', id), ...entriesOfService(table, id)];
    // The floor of a completed update may rise to this generation now that it is known here.
    return group === TASK_TEMPLATE_GROUP || group === HOST_PORTS_GROUP ? entriesOfService(table, id) : [];
  },
};
