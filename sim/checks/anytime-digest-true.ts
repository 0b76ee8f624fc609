import { rowKey } from '../../protocol/rows/records/row.ts';
import { digestBucketOf, rowFingerprint, type Table } from '../../protocol/rows/records/table.ts';
import type { Check, Memory } from './check.ts';
import { inTurn } from './truth.ts';

/** The digest of a table covers all rows that are held, including those held aside. */
export const digestTrue: Check = {
  name: 'the digest matches the rows that are held',
  when: 'anytime',
  source: 'rule R6',
  look: (mesh, memory) =>
    inTurn(mesh, memory).flatMap(({ host, state: { table } }) => {
      let high = 0;
      let low = 0;
      for (const held of [table.rows, table.aside])
        for (const row of held.values()) {
          const [a, b] = rowFingerprint(row);
          high ^= a;
          low ^= b;
        }
      if (high >>> 0 !== table.digest[0] || low >>> 0 !== table.digest[1])
        return [`${host.name} has digest ${table.digest.join()}, its rows make ${high >>> 0},${low >>> 0}`];
      return mayLookCloser(memory) && bucketsDiffer(table)
        ? [`${host.name}: the buckets do not add up to the digest`]
        : [];
    }),
};

/** Comparing the buckets is slow, and they are seldom wrong while the digest is right. */
const mayLookCloser = ({ looks }: Memory): boolean => looks % 4 === 0;

/** True if the XOR of all buckets is not the digest, or if one bucket does not match its rows. */
function bucketsDiffer(table: Table): boolean {
  let high = 0;
  let low = 0;
  for (let at = 0; at < table.buckets.length; at += 2) {
    high ^= table.buckets[at] ?? 0;
    low ^= table.buckets[at + 1] ?? 0;
  }
  if (high >>> 0 !== table.digest[0] || low >>> 0 !== table.digest[1]) return true;
  const [first] = table.rows.values();
  if (!first) return false;
  const bucket = digestBucketOf(rowKey(first));
  let sum = 0;
  for (const held of [table.rows, table.aside])
    for (const [key, row] of held) if (digestBucketOf(key) === bucket) sum ^= rowFingerprint(row)[0];
  return sum >>> 0 !== table.buckets[bucket * 2];
}
