// Compares `whatif` with the loss or the drain itself in random simulated meshes. SHOAL_TEST_SEEDS sets their
// number.
import { expect, it } from 'vitest';
import { compare, randomCase, servicesIn } from '../../unit/whatif/compare.ts';

const SEEDS = Array.from({ length: Number(process.env['SHOAL_TEST_SEEDS'] ?? 20) }, (_, at) => at + 1);

it.each(SEEDS)('foresees how many tasks of each service run in mesh %i', (seed) => {
  const { mesh, asked, change } = randomCase(seed);
  const { foreseen, happened } = compare(mesh, asked, change);
  expect(servicesIn(happened)).toEqual(servicesIn(foreseen));
});

it.each(SEEDS)('promises no room that the crowded mesh %i lacks', (seed) => {
  const { mesh, asked, change } = randomCase(seed, true);
  const { answer, foreseen, happened } = compare(mesh, asked, change);
  const { fits, lose, drain } = answer.cases[0]!;
  // With several hosts, the order of their verdicts decides which tasks get the last room.
  if (fits || lose.length + drain.length === 1) expect(servicesIn(happened)).toEqual(servicesIn(foreseen));
});
