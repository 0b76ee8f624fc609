/** The laws of overload would hold trivially if work took no time. All times are virtual. */
import { expect, it } from 'vitest';
import { createCrowd, deployCounted, playDeploy } from '../../sim/run/overload.ts';

const STACK = { services: 10, replicas: 1 };

it('a host with half the speed has turns that are twice as long', () => {
  const fast = playDeploy({ seed: 1, shares: [1 / 100], ...STACK });
  const slow = playDeploy({ seed: 1, shares: [1 / 200], ...STACK });
  expect(slow.longestTurnMs / fast.longestTurnMs).toBeCloseTo(2, 0);
  expect(slow.tookMs).toBeGreaterThan(slow.longestTurnMs);
});

it('bids count although a single host wins them at once', () => {
  expect(playDeploy({ seed: 1, shares: [1], ...STACK })).toMatchObject({ bids: 10, starts: 10 });
});

it('a turn that is long enough makes its host stalled', () => {
  const mesh = createCrowd({ seed: 1, shares: [1, 1, 1e-6] });
  expect(deployCounted(mesh, 'shop', STACK).stalledVerdicts).toBe(2);
});
