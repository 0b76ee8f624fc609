// One fixed list of steps of the chaos test. `npm run chaos` plays chosen ones.
import { rmSync } from 'node:fs';
import { expect, it } from 'vitest';
import { runChaos } from '../../chaos/run.ts';
import { available } from '../../hosts/setup.ts';

const STEPS = [
  'partition:owner+scale:staging',
  'power-loss:owner+deploy:staging+access-rule',
  'restore:production+bad-release:staging',
].join(',');

it.skipIf(!available().ok)('the eight promises hold through a bad day', async () => {
  const { breaches, rounds, folder } = await runChaos({
    // It cuts the primary off alone, and lets both faults last until the failover.
    seed: 39,
    minutes: 0,
    steps: STEPS,
    isOlder: false,
    say: console.log,
  });
  expect(breaches, `see ${folder}/timeline.html`).toEqual([]);
  expect(rounds).toHaveLength(3);
  rmSync(folder, { recursive: true });
});
