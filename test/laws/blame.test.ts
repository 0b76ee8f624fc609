/**
 * A release is blamed only for the answers of its own tasks, and loses requests only to tasks that answer
 * better (rule C29). Each seed draws a shop, and a sequence of updates in which the old tasks, the new ones,
 * both or neither fail requests. The oracle is what visitors get.
 *
 * SHOAL_TEST_SEEDS sets the number of shops, and SHOAL_TEST_SEED the first one.
 */
import { expect, it } from 'vitest';
import { createRandom, randomBelow } from '../../protocol/base/random.ts';
import { type Setup, Shop } from './blame/shop.ts';
import { type Flaws, playUpdate } from './blame/update.ts';

const FIRST_SEED = Number(process.env['SHOAL_TEST_SEED'] ?? 1);
const SEEDS = Array.from(
  { length: Number(process.env['SHOAL_TEST_SEEDS'] ?? 10) },
  (_, at) => FIRST_SEED + at,
);

const NEITHER: Flaws[] = [{ old: 0, next: 0 }];
const OLD: Flaws[] = [
  { old: 1, next: 0 },
  { old: 0.5, next: 0 },
];
const NEW: Flaws[] = [
  { old: 0, next: 1 },
  { old: 0, next: 0.7 },
];
const BOTH: Flaws[] = [
  { old: 1, next: 0.4 },
  { old: 1, next: 1 },
  { old: 0.2, next: 1 },
];

function draw(seed: number): { setup: Setup; updates: Flaws[] } {
  const random = createRandom(seed);
  const oneOf = <T>(choices: readonly T[]): T => choices[randomBelow(random, choices.length)]!;
  const setup = {
    seed,
    replicas: oneOf([1, 2, 2, 3, 5]),
    perSecond: oneOf([10, 20, 60]),
    rollsBack: oneOf([false, true]),
    hasWorker: oneOf([false, true]),
    errorMs: oneOf([0, 0, 3_000]),
    ...oneOf([{}, {}, { isSticky: true }, { lacksOverlay: true }]),
  };
  // The old task of a single replica gets no request beside the new one, so nothing shows that it has broken.
  const kinds = setup.replicas > 1 ? [NEITHER, OLD, NEW, BOTH] : [NEITHER, OLD, NEW];
  return { setup, updates: Array.from({ length: 3 }, () => oneOf(oneOf(kinds))) };
}

it.each(SEEDS)('visitors end up with the release that answers better, with seed %i', (seed) => {
  const { setup, updates } = draw(seed);
  const shop = new Shop(setup);
  let serving = 1;
  for (const [at, flaws] of updates.entries()) {
    const version = at + 2;
    const outcome = playUpdate(shop, flaws, version, serving);
    const story = JSON.stringify({ setup, updates, at });
    const isWorse = flaws.next > flaws.old;
    if (!isWorse) serving = version;
    expect(outcome.serving, story).toEqual([serving]);
    if (isWorse) expect(outcome.blamed, story).toContain('web');
    else if (flaws.next === 0) expect(outcome.blamed, story).toEqual([]);
    else expect(outcome.blamed, story).not.toContain('web');
    // Whatever has broken the serving release is mended before the next update.
    shop.flaws.delete(serving);
    shop.visit(60);
  }
});
