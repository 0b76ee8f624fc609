/** All hosts choose the same claim on a slot, in whatever order its rows have arrived (rule C2). */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { type ClaimEntry, compareClaims } from '../../protocol/auction/claims/order.ts';
import { HOSTS } from './bodies.ts';
import { draw } from './projects.ts';

/** The values are few, so that many claims are equal. */
const body = fc.record({ run: fc.nat(1), term: fc.nat(1), score: fc.nat(1) });

const holderOf = (claims: ClaimEntry[]): string => claims.toSorted(compareClaims)[0]!.row.origin;

it('equal claims have the same winner on all hosts', async () => {
  for (let seed = 1; seed <= 200; seed++) {
    const bodies = await draw(fc.tuple(...HOSTS.map(() => body)), seed);
    const claims = HOSTS.map(
      (origin, at) => ({ row: { id: 'web.1', group: '1', origin }, body: bodies[at] }) as ClaimEntry,
    );
    expect(holderOf(claims.toReversed()), `seed ${seed}`).toBe(holderOf(claims));
  }
});
