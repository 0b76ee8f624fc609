/**
 * Plays runs of the simulator's default size in this process, and checks that each mesh also comes to rest.
 */
import { expect, it } from 'vitest';
import { play } from '../../sim/run/run.ts';

it.each([1, 2, 3, 5, 8, 16, 22, 27, 37, 53, 178])(
  'seed %i ends at rest, with every invariant kept',
  (seed) => {
    const { faults, restless } = play(seed);
    expect(faults).toEqual([]);
    expect(restless).toEqual([]);
  },
);

it('a seed has the same effects each time it is played, and another seed has others', () => {
  const { digest } = play(4);
  expect(play(4).digest).toBe(digest);
  expect(play(5).digest).not.toBe(digest);
});
