/**
 * Law: a deploy works or is undone, as a whole, whoever is or isn't watching. Where that could leave old code
 * on new data, only the services that fail go back.
 *
 * After each command, and after a reboot, clients get the last entry of each service's list, and the exit
 * code agrees. In every second, the addresses of both releases answer, no other address is open, no third
 * release runs, no older database or migration starts, and each container has its networks.
 *
 * SHOAL_TEST_SEEDS sets the number of sequences, and SHOAL_TEST_SEED the first one.
 */

import { assert, expect, it } from 'vitest';
import { Breach } from './deploys/breaches.ts';
import { CASES } from './deploys/cases.ts';
import { sequenceOf } from './deploys/draw.ts';
import { MARKS } from './deploys/marks.ts';
import { play } from './deploys/play.ts';

const FIRST_SEED = Number(process.env['SHOAL_TEST_SEED'] ?? 1);
const SEEDS = Array.from(
  { length: Number(process.env['SHOAL_TEST_SEEDS'] ?? 4) },
  (_, at) => FIRST_SEED + at,
);

it.each(SEEDS)('each deploy works or is undone, with seed %i', (seed) => play(sequenceOf(seed)));

for (const name of Object.keys(CASES) as (keyof typeof CASES)[]) {
  const mark = MARKS.find(({ breaks }) => name in breaks);
  if (!mark) it(`${name} keeps the law`, () => play(CASES[name]));
  else
    it(`${name} breaks the law, since this is missing: ${mark.missing}`, async () => {
      try {
        await play(CASES[name]);
      } catch (error) {
        if (!(error instanceof Breach)) throw error;
        return expect(error.found, error.message).toMatch(mark.breaks[name]!);
      }
      assert.fail(`this case keeps the law now: remove its mark "${mark.missing}" from deploys/marks.ts`);
    });
}
