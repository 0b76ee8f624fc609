/**
 * The settings that operators give a host: availability, labels and removal. Each is a field group. The rows
 * with the id of the mesh contain its own settings (`objects/formats/label.ts`).
 */

import type { HostId } from '../../base/identity.ts';
import { list, object, optional, text } from '../../base/wire/shape.ts';
import type { RecordKind, RowEntry } from './kind.ts';
import { isLabelGroup } from './label.ts';
import type { Row } from './row.ts';
import { entriesOf, entriesOfOrigin, type Table } from './table.ts';

export const MAX_LABEL_LENGTH = 1_024;

/** `pause`: the host keeps its tasks and takes no new ones. */
export type Availability = 'active' | 'pause' | 'drain';

const MAX_UPHELD = 500;
const MAX_ADDRESSES = 8;

/**
 * `value` is absent if the label was removed. `upheld`, in a removal: the hosts that the removed host had
 * removed, and that stay removed; absent: all. `addresses`, in a removal: those that DNS records may still
 * have for the host.
 */
const parse = object({
  value: optional(text(MAX_LABEL_LENGTH)),
  upheld: optional(list(text(40), MAX_UPHELD)),
  addresses: optional(list(text(50), MAX_ADDRESSES)),
});
export type HostSettingBody = Partial<ReturnType<typeof parse>>;

export const hostSettingKind: RecordKind<HostSettingBody> = {
  writer: 'operator',
  retention: 'disk',
  parse,
  mayWrite: (_id, group) => group === 'availability' || group === 'removed' || isLabelGroup(group),
  isVoid: ({ row }, table) => isHostRemovalRow(row) && isOverruled(table, row),
  affects: (entry, table) => (isHostRemovalRow(entry.row) ? rowsOfAndAbout(table, entry.row.id) : []),
};

export const isHostRemovalRow = ({ kind, group }: Row): boolean => kind === 'node' && group === 'removed';

/**
 * True if the host that wrote this removal was itself removed, by an operator who did not know of this
 * removal (rule T7).
 */
function isOverruled(table: Table, { id, origin }: Row): boolean {
  const removals = entriesOf(table, 'node', origin).filter(({ row }) => isHostRemovalRow(row));
  return removals.length > 0 && removals.every(({ body }) => body.upheld?.includes(id) === false);
}

export function hostRemovalBody(table: Table, host: HostId): HostSettingBody {
  const upheld = entriesOfOrigin(table, host).flatMap(({ row }) => (isHostRemovalRow(row) ? row.id : []));
  return { value: 'removed', ...(upheld.length <= MAX_UPHELD && { upheld }) };
}

const rowsOfAndAbout = (table: Table, host: HostId): RowEntry[] => [
  ...entriesOfOrigin(table, host),
  ...entriesOf(table, 'alert', host),
  ...entriesOf(table, 'probe', host),
];
