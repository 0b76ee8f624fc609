/**
 * The report of one observer about a host: an accusation, or the objection `alive`. Every host computes its
 * verdicts from these rows (rule V2).
 */

import { integer, object, oneOf } from '../../base/wire/shape.ts';
import type { RecordKind } from './kind.ts';
import { hasEntry, ownerBody } from './table.ts';

/** `silentMs`: how long the host had been silent when this was written. */
const parse = object({
  incarnation: integer(),
  says: oneOf('alive', 'stalled', 'agent-down', 'unreachable'),
  silentMs: integer(),
});
export type AlertBody = ReturnType<typeof parse>;

export const alert: RecordKind<AlertBody> = {
  writer: 'owner',
  retention: 'memory',
  parse,
  mayWrite: (id, group, origin) => group === 'verdict' && id !== origin,
  isVoid: (entry, table) => {
    if (hasEntry(table, 'node', entry.row.id, 'removed')) return true;
    const subject = ownerBody(table, 'host', entry.row.id, 'self');
    return subject !== undefined && subject.incarnation > entry.body.incarnation;
  },
};
