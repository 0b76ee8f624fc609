/** Merges with one planted fault each. Some law must notice each of them, or the laws prove nothing. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { RECORD_KINDS } from '../../protocol/rows/records/index.ts';
import { mergeRow } from '../../protocol/rows/records/merge.ts';
import { rowKey } from '../../protocol/rows/records/row.ts';
import { insertEntry, removeRow, updateDigest } from '../../protocol/rows/records/table.ts';
import {
  accountsAgree,
  anyOrder,
  associates,
  commutes,
  type Law,
  type Merge,
  onlyRises,
  repairEnds,
  repeats,
} from './join.ts';
import { ALL_KINDS, honestRows, wildRows } from './rows.ts';

/** Of two rows with the same number, the first to arrive stays. */
const withoutTieBreak: Merge = (table, row) => {
  const held = table.rows.get(rowKey(row));
  if (held && held.hlc === row.hlc && held.epoch === row.epoch && held.seq === row.seq) return;
  mergeRow(table, row);
};

/** The last row to arrive replaces what is held. */
const lastComerWins: Merge = (table, row) => {
  const held = table.rows.get(rowKey(row));
  if (held) removeRow(table, held);
  mergeRow(table, row);
};

/** Rows that a newer one makes void are kept. */
const voidStays: Merge = (table, row) => {
  const result = mergeRow(table, row);
  if (result.outcome !== 'held') return;
  for (const dropped of result.dropped) {
    if (rowKey(dropped) !== rowKey(row)) insertEntry(table, rowKey(dropped), { row: dropped, body: {} });
  }
};

/** The digest still counts rows that were replaced. */
const digestKeepsReplaced: Merge = (table, row) => {
  const result = mergeRow(table, row);
  if (result.outcome === 'held') for (const dropped of result.dropped) updateDigest(table, dropped);
};

/** A row that is already held is counted again. */
const countsTwice: Merge = (table, row) => {
  if (mergeRow(table, row).outcome === 'known') updateDigest(table, row);
};

/** Any row of a new epoch voids the older ones, although that row may soon be replaced. */
const epochByAnyRow: Merge = (table, row) => {
  if (RECORD_KINDS[row.kind as keyof typeof RECORD_KINDS].writer === 'owner') {
    table.epochs.set(row.origin, Math.max(row.epoch, table.epochs.get(row.origin) ?? 0));
  }
  mergeRow(table, row);
};

const oneKind = honestRows(['member']);
const all = honestRows(ALL_KINDS);
const forged = wildRows(['host', 'node']);

test.each<[string, Merge, string, Law, fc.Arbitrary<Parameters<Merge>[1][]>]>([
  ['no tie-break', withoutTieBreak, 'any order', anyOrder, forged],
  ['no tie-break', withoutTieBreak, 'commutative', commutes, forged],
  ['last comer wins', lastComerWins, 'any order', anyOrder, oneKind],
  ['void rows stay', voidStays, 'associative', associates, all],
  ['last comer wins', lastComerWins, 'monotone', onlyRises, oneKind],
  ['void rows stay', voidStays, 'any order', anyOrder, all],
  ['digest keeps what was replaced', digestKeepsReplaced, 'digest', accountsAgree, oneKind],
  ['known rows are counted twice', countsTwice, 'idempotent', repeats, oneKind],
  ['any row raises the epoch', epochByAnyRow, 'repair', repairEnds, wildRows(['host', 'alert'])],
])('%s: a law notices it (%#)', async (_fault, merge, complaint, law, rows) => {
  const runs = { numRuns: 2_000, seed: 1, endOnFailure: true };
  await expect(fc.assert(law(merge, rows), runs)).rejects.toMatchObject({
    cause: { message: expect.stringMatching(`^${complaint}`) },
  });
});
