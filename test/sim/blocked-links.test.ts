/** The low seeds have no blocked links, so these runs have that fault alone, with scheduled jobs. */
import { expect, test } from 'vitest';
import { play } from '../../sim/run/run.ts';

test.each([1, 2, 3, 4, 5, 6])('seed %i holds every invariant while links are blocked', (seed) => {
  const { faults, timeline } = play(seed, {
    hosts: 2 + (seed % 3),
    loss: 0,
    chaosMs: 120_000,
    commandEveryMs: 15_000,
    faultEveryMs: 25_000,
    faults: ['blocked-link'],
    operations: ['deploy-job', 'deploy-job', 'deploy'],
    older: [],
    rest: [],
  });
  expect(timeline.join('\n')).toContain('blocked-link');
  expect(faults).toEqual([]);
});
