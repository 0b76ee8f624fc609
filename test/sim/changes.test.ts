/** The law of guarded changes. `SHOAL_TEST_SEEDS` sets the number of seeds. */
import { expect, it } from 'vitest';
import { playChanges } from '../../sim/run/changes.ts';

const SEEDS = Array.from({ length: Number(process.env.SHOAL_TEST_SEEDS ?? 10) }, (_, at) => at + 1);

it.each(SEEDS)('every fault that a guard finds was warned of, with seed %i', (seed) => {
  expect(playChanges(seed)).toEqual([]);
});
