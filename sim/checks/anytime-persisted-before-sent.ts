import { isKindOnDisk } from '../../protocol/rows/records/index.ts';
import { compareRows } from '../../protocol/rows/records/merge.ts';
import { type Row, rowKey } from '../../protocol/rows/records/row.ts';
import type { Host } from '../machine/host.ts';
import { type Mesh, stateOf } from '../mesh/mesh.ts';
import type { Check } from './check.ts';

/**
 * When a host sends a row of its own, its disk holds that row or a later one of the same key, or the row is
 * void by now.
 */
export const persistedBeforeSent: Check = {
  name: 'own rows are on disk before they are sent',
  when: 'anytime',
  source: 'rule R8',
  look: () => [],
  sent: (mesh, _memory, { from, message }) => {
    if (message.type !== 'rows') return [];
    return message.rows
      .filter((row) => row.origin === from.id && !isKept(from, row) && !isLearnt(mesh, from, row))
      .map(
        (row) => `${from.name} sends ${rowKey(row)} ${row.epoch}.${row.seq}, its disk is at ${textOf(from)}`,
      );
  },
};

const textOf = ({ disk: { meta } }: Host): string => `${meta.epoch}.${meta.seq}`;

function isKept(from: Host, row: Row): boolean {
  const { meta, rows } = from.disk;
  const key = rowKey(row);
  const held = rows.get(key);
  if (held) return compareRows(held, row) >= 0;
  if (meta.epoch < row.epoch || (meta.epoch === row.epoch && meta.seq < row.seq)) return false;
  if (!isKindOnDisk(row.kind) || !from.agent) return true;
  return !stateOf(from).table.rows.has(key);
}

/**
 * True if a read-only host sends an own row that it got from other hosts: from before its store was lost, or
 * from a copy with its key. A row that its disk has just refused is held by no other host.
 */
const isLearnt = (mesh: Mesh, from: Host, row: Row): boolean =>
  from.agent !== null &&
  stateOf(from).commands.readOnly !== null &&
  [...mesh.hosts, ...mesh.twins.values()].some((other) => other !== from && hasStored(other, row));

function hasStored(host: Host, row: Row): boolean {
  const key = rowKey(row);
  const known = host.agent ? stateOf(host).table.rows.get(key) : undefined;
  return [host.disk.rows.get(key), known].some((held) => held && compareRows(held, row) >= 0);
}
