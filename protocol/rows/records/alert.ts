/**
 * The report of one observer about a host: an accusation, or the objection `alive`. Every host computes its
 * verdicts from these rows (rule V2).
 */

import { integer, object, oneOf } from '../../base/wire/shape.ts';
import type { RecordKind, RowEntry } from './kind.ts';
import { bodyByOrigin, hasEntry, type Table } from './table.ts';

/** `silentMs`: how long the host had been silent when this was written. */
const parse = object({
  incarnation: integer(),
  says: oneOf('alive', 'stalled', 'agent-down', 'unreachable'),
  silentMs: integer(),
});
export type VoteBody = ReturnType<typeof parse>;

/** True if the host that a report is about was removed, or has a newer incarnation. */
export function isReportedHostGone(entry: RowEntry<{ incarnation: number }>, table: Table): boolean {
  if (hasEntry(table, 'node', entry.row.id, 'removed')) return true;
  const subject = bodyByOrigin(table, 'host', entry.row.id, 'self');
  return subject !== undefined && subject.incarnation > entry.body.incarnation;
}

export const voteKind: RecordKind<VoteBody> = {
  writer: 'owner',
  retention: 'memory',
  parse,
  mayWrite: (id, group, origin) => group === 'verdict' && id !== origin,
  isVoid: isReportedHostGone,
};
