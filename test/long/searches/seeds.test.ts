/**
 * Plays fixed seeds only, so that a red test means a fault in the change under test. To look for new seeds,
 * use `npm run sim -- --long`.
 */
import { expect, test } from 'vitest';
import { runSim } from '../../sim/run-sim.ts';

const SEEDS = 20;
/** A second process plays the first seeds again. */
const REPEATED = 4;

/** `SEED DIGEST` of each seed that was played. */
const digestsIn = (text: string): string[] => text.split('\n').filter((line) => /^\d+ \d+$/.test(line));

const failuresIn = (text: string): string[] => text.split('\n').filter((line) => line.startsWith('seed '));

const play = (seeds: number) =>
  runSim(...`--seeds ${seeds} --hosts 5 --minutes 1 --jobs 1 --digests --no-shrink`.split(' '));

test(`${SEEDS} fixed seeds hold every invariant, and ${REPEATED} end with the same digests in another process`, async () => {
  const [one, two] = await Promise.all([play(SEEDS), play(REPEATED)]);
  expect(digestsIn(one.stdout)).toHaveLength(SEEDS);
  expect(digestsIn(two.stdout)).toEqual(digestsIn(one.stdout).slice(0, REPEATED));
  expect(failuresIn(one.stderr)).toEqual([]);
});
