/** Tests the laws of merging with every record kind. A new kind is covered without a new test. */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { type KindName, RECORD_KINDS } from '../../protocol/rows/records/index.ts';
import { mergeRow } from '../../protocol/rows/records/merge.ts';
import type { Row } from '../../protocol/rows/records/row.ts';
import { createTable } from '../../protocol/rows/records/table.ts';
import {
  accountsAgree,
  anyOrder,
  associates,
  commutes,
  type Law,
  onlyRises,
  repairEnds,
  repeats,
} from './join.ts';
import { ALL_KINDS, honestRows, honestWithLostStores, wildRows } from './rows.ts';

const RUNS = Number(process.env.LAW_RUNS ?? 200);

/** Laws that hold whatever any host has written. */
const ALWAYS: Record<string, Law> = { repairEnds, repeats, accountsAgree };
/** Laws that hold for rows of honest hosts. */
const OF_ORDER: Record<string, Law> = { anyOrder, commutes, associates, onlyRises };

const without = (...kinds: KindName[]): KindName[] => ALL_KINDS.filter((kind) => !kinds.includes(kind));
const isRemoval = (row: Row): boolean => row.kind === 'node' && row.group === 'removed';
const neverVoid = ALL_KINDS.filter((kind) => RECORD_KINDS[kind].isVoid === undefined);

/**
 * Claims that ran and a host's own record make rows of other hosts void. They go when their host is removed
 * or loses its store, and until the next repair it then matters which host had seen them. So these sets are
 * tested by `repairEnds` only.
 */
const ORDERED: [string, fc.Arbitrary<Row[]>][] = [
  ...ALL_KINDS.map((kind): [string, fc.Arbitrary<Row[]>] => [kind, honestRows([kind])]),
  ['all kinds', honestRows(ALL_KINDS).map((rows) => rows.filter((row) => !isRemoval(row)))],
  ['collected services', honestRows(['service', 'rollout', 'watermark'])],
  ['removed hosts', honestRows(without('claim'))],
  ['lost stores', honestWithLostStores(without('claim', 'alert', 'probe'))],
  ['forged numbers', wildRows(neverVoid)],
];

const ANY: [string, fc.Arbitrary<Row[]>][] = [
  ...ALL_KINDS.map((kind): [string, fc.Arbitrary<Row[]>] => [kind, wildRows([kind])]),
  ['all kinds', wildRows(ALL_KINDS, 16)],
  ['forged watermarks', wildRows(['service', 'claim', 'watermark'])],
  ['claims and removed hosts', honestRows(['claim', 'node', 'rollout'])],
  ['claims and lost stores', honestWithLostStores(['claim', 'rollout', 'service'])],
  ['accusations and lost stores', honestWithLostStores(['alert', 'host', 'node', 'probe'])],
];

describe.each(ORDERED)('for rows of honest hosts: %s', (_name, rows) => {
  test.each(Object.entries(OF_ORDER))('%s', (_law, law) => fc.assert(law(mergeRow, rows), { numRuns: RUNS }));
});

describe.each(ANY)('for any rows: %s', (_name, rows) => {
  test.each(Object.entries(ALWAYS))('%s', (_law, law) => fc.assert(law(mergeRow, rows), { numRuns: RUNS }));
});

test.each(ALL_KINDS)('generated rows of kind %s are valid', async (kind) => {
  await fc.assert(
    fc.property(wildRows([kind], 1), ([row]) => {
      expect(mergeRow(createTable(), row!)).toMatchObject({ outcome: 'held' });
    }),
    { numRuns: RUNS },
  );
});
