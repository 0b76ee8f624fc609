// One fixed list of steps of the chaos test. `npm run chaos` plays chosen ones.
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { runChaos } from '../../chaos/run.ts';
import { REPO } from '../../hosts/agent.ts';
import { available } from '../../hosts/setup.ts';

const STEPS = [
  'partition:owner+scale:staging',
  'power-loss:owner+deploy:staging+lock',
  'restore:production+bad-release:staging',
].join(',');

it.skipIf(!available().ok)('the eight promises hold through a bad day', async () => {
  const folder = join(REPO, '.test-runs', 'chaos-steps');
  const outcome = await runChaos({
    // It cuts the owner off alone, and lets both faults last until the takeover.
    seed: 39,
    minutes: 0,
    steps: STEPS,
    isOlder: false,
    folder,
    say: console.log,
  });
  expect(outcome, `see ${folder}/timeline.html`).toEqual({ breaches: [], rounds: expect.any(Array) });
  expect(outcome.rounds).toHaveLength(3);
});
