/**
 * The settings that operators give a host: availability, labels and removal. Each is a field group. The rows
 * with the id of the mesh contain its own settings (`swarm/cluster.ts`).
 */

import type { HostId } from '../identity.ts';
import { object, optional, text } from '../wire/shape.ts';
import type { Entry, RecordKind } from './kind.ts';
import { isLabelGroup } from './label.ts';
import { entriesOf, entriesOfOrigin, type Table } from './table.ts';

export const MAX_LABEL_LENGTH = 1_024;

/** `pause`: the host keeps its tasks and takes no new ones. */
export type Availability = 'active' | 'pause' | 'drain';

/** Labels that contain the role and the name which Docker's clients have given to a node. */
export const ROLE_LABEL = 'shoal.role';
export const NAME_LABEL = 'shoal.name';

/** `value` is absent if the label was removed. */
const parse = object({ value: optional(text(MAX_LABEL_LENGTH)) });
export type NodeBody = ReturnType<typeof parse>;

export const node: RecordKind<NodeBody> = {
  writer: 'operator',
  retention: 'disk',
  parse,
  mayWrite: (_id, group) => group === 'availability' || group === 'removed' || isLabelGroup(group),
  affects: (entry, table) => (entry.row.group === 'removed' ? rowsOfAndAbout(table, entry.row.id) : []),
};

const rowsOfAndAbout = (table: Table, host: HostId): Entry[] => [
  ...entriesOfOrigin(table, host),
  ...entriesOf(table, 'alert', host),
  ...entriesOf(table, 'probe', host),
];
