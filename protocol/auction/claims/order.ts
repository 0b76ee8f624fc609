/** The order of claims on one slot. */
import { hash32 } from '../../base/random.ts';
import type { ClaimBody } from '../../rows/records/claim.ts';
import type { RowEntry } from '../../rows/records/kind.ts';

export type ClaimEntry = RowEntry<ClaimBody>;

/**
 * Sorts the best claim first: by generation, run state, lower term, score, hash, host id, and never by a
 * clock (rule C2). So neither a healed partition nor a late bid moves a running task, and the original wins
 * against its replacement after a partition.
 */
export function compareClaims(a: ClaimEntry, b: ClaimEntry): number {
  if (a.row.group !== b.row.group) return a.row.group > b.row.group ? -1 : 1;
  return (
    b.body.run - a.body.run ||
    a.body.term - b.body.term ||
    b.body.score - a.body.score ||
    claimHash(b) - claimHash(a) ||
    (a.row.origin > b.row.origin ? -1 : 1)
  );
}

const claimHash = (entry: ClaimEntry): number => hash32(`${entry.row.id}@${entry.row.origin}`);
