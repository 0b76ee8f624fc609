/** Tells the type of an object from the row that names it, and keeps the index by type (rule O1). */

import { hlcOfStamp } from '../../base/time.ts';
import { FILE_GROUPS, NETWORK_GROUP, OBJECT_GROUP } from '../../rows/records/object.ts';
import { latestEntry, rowIds, type Table } from '../../rows/records/table.ts';
import type { ObjectHeader } from './formats/format.ts';

const GROUPS = [FILE_GROUPS.about, OBJECT_GROUP, NETWORK_GROUP];

export const isObjectHeaderGroup = (group: string): boolean => GROUPS.includes(group);

/**
 * Returns the type name in a header row. Members may write anything, so the result may name no type, or not
 * even be a string.
 */
export const objectTypeInRow = (group: string, value: unknown): unknown =>
  group === NETWORK_GROUP ? 'network' : Object(value)[group === OBJECT_GROUP ? 'type' : 'kind'];

/** Undefined for a service, and for an object whose row has not arrived or is removed. */
export function objectHeader(table: Table, id: string): (ObjectHeader & { type: string }) | undefined {
  for (const group of GROUPS) {
    const entry = latestEntry(table, 'service', id, group);
    if (!entry) continue;
    const { row, body } = entry;
    const [type, { name }] = [objectTypeInRow(group, body.value), Object(body.value)];
    const stamp = group === FILE_GROUPS.about ? hlcOfStamp(id) : row.hlc;
    return typeof type === 'string' && typeof name === 'string' ? { type, id, name, stamp, row } : undefined;
  }
  return undefined;
}

/** Cache of the index by table. `at`: when the table's services last changed. */
const known = new WeakMap<Table, { at: number; index: Map<string, ObjectHeader[]> }>();

/** Returns the objects of a type that are named by a row of this group, in no order. */
export function objectHeadersOf(table: Table, group: string, type: string): readonly ObjectHeader[] {
  const cached = known.get(table);
  const index = cached?.at === table.servicesChangedAt ? cached.index : indexOf(table);
  return index.get(`${group} ${type}`) ?? [];
}

function indexOf(table: Table): Map<string, ObjectHeader[]> {
  const index = new Map<string, ObjectHeader[]>();
  for (const header of rowIds(table, 'service').flatMap((id) => objectHeader(table, id) ?? [])) {
    const key = `${header.row.group} ${header.type}`;
    const found = index.get(key) ?? [];
    found.push(header);
    index.set(key, found);
  }
  known.set(table, { at: table.servicesChangedAt, index });
  return index;
}
