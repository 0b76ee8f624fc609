import type { HostId } from '../../protocol/base/identity.ts';
import { rowKey } from '../../protocol/rows/records/row.ts';
import { rowFingerprint } from '../../protocol/rows/records/table.ts';
import type { Host } from '../machine/host.ts';
import type { Mesh } from '../mesh/mesh.ts';
import { type Check, remembering } from './check.ts';
import { wasDoubled } from './truth.ts';

/**
 * The row that each sequence number of one host stood for, since its disk last went back to an earlier
 * content.
 */
interface Signed {
  prints: Map<string, number>;
  /** fingerprints of the rows before that: the host may get them back and send them on */
  earlier: Set<number>;
  setbacks: number;
}

const recall = remembering(() => new Map<HostId, Signed>());

/**
 * A host never signs two rows with one number, unless its store was lost in between or another host has its
 * key.
 */
export const sequenceNeverReused: Check = {
  name: 'no sequence number is used twice',
  when: 'anytime',
  source: 'rule R5',
  look: () => [],
  sent: (mesh, memory, { from, message }) => {
    if (message.type !== 'rows' || wasDoubled(mesh, from.id)) return [];
    const signed = signedBy(recall(memory), mesh, from);
    return message.rows.flatMap((row) => {
      if (row.origin !== from.id) return [];
      const number = `${row.epoch}.${row.seq}`;
      const [print] = rowFingerprint(row);
      if (signed.earlier.has(print)) return [];
      const before = signed.prints.get(number) ?? print;
      signed.prints.set(number, print);
      return before === print ? [] : [`${from.name} signed ${number} twice, now as ${rowKey(row)}`];
    });
  },
};

function signedBy(all: Map<HostId, Signed>, { hosts }: Mesh, { id, disk: { setbacks } }: Host): Signed {
  const known = all.get(id);
  if (known?.setbacks === setbacks) return known;
  // The watch missed the host's first second, so the rows that other hosts hold count as well.
  const held = hosts.flatMap(({ disk }) => [...disk.rows.values()].filter(({ origin }) => origin === id));
  const heard = setbacks === 0 ? [] : held.map((row) => rowFingerprint(row)[0]);
  const earlier = new Set([...(known?.earlier ?? []), ...(known?.prints.values() ?? []), ...heard]);
  const signed: Signed = { prints: new Map(), earlier, setbacks };
  all.set(id, signed);
  return signed;
}
