/**
 * What the agent concludes from a sampled log (rule E11). test/long/domains/counting.test.ts has the real
 * logger.
 */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import {
  createLogLineWeigher,
  createOutageDetector,
  REQUEST_LOG_SAMPLING,
  timestampFieldName,
} from '../../../agent/features/domains/proxy/sampling.ts';
import { hash32 } from '../../../protocol/base/random.ts';

/**
 * Plays these numbers of requests for half a second each. A tenth of them fail, and Caddy is reloaded now and
 * then.
 */
function play(loads: number[]) {
  const weigh = createLogLineWeigher();
  const counters = new Map<string, { end: number; count: number }>();
  const sums = { sent: 0, counted: 0, fair: 0, fairErrors: 0 };
  for (const [turn, load] of loads.entries())
    for (let index = 0; index < load; index++) {
      sums.sent += 1;
      const at = (turn + index / load) / 2;
      const status = hash32(`request ${sums.sent}`) % 10 === 0 ? 500 : 200;
      const key = timestampFieldName(String(Math.floor(turn / 7)));
      const known = counters.get(key + status);
      const counter = known && at < known.end ? known : { end: at + 1, count: 0 };
      counters.set(key + status, counter);
      counter.count += 1;
      if (Math.max(0, counter.count - REQUEST_LOG_SAMPLING.first) % REQUEST_LOG_SAMPLING.thereafter !== 0)
        continue;
      const { weight, isFair } = weigh({ [key]: at, status });
      sums.counted += weight;
      sums.fair += Number(isFair);
      sums.fairErrors += Number(isFair && status === 500);
    }
  return sums;
}

it('counts within 3%, and judges by a sample that has the true share of errors', async () => {
  const load = fc.oneof(fc.constant(0), fc.nat(200), fc.nat(3_000));
  const law = fc.property(fc.array(load, { minLength: 30, maxLength: 30 }), (loads) => {
    const { sent, counted, fair, fairErrors } = play(loads);
    expect(Math.abs(counted / sent - 1)).toBeLessThan(0.03);
    expect(Math.abs(fairErrors / fair - 0.1)).toBeLessThan(0.04);
  });
  await fc.assert(law, { numRuns: 10, plugins: [fc.unbiased()], endOnFailure: true });
});

it('is exact below 200 requests a second', () => {
  expect(play(Array(20).fill(99))).toMatchObject({ counted: 1_980, fair: 1_980 });
});

it("beside a busy domain, a quiet one's new errors count, and its usual ones stay a sample", async () => {
  async function counted(seed: number, percentBefore: number, percentAfter: number): Promise<number> {
    const findOutage = createOutageDetector();
    const drawn = await fc.sample(
      fc.noBias(fc.tuple(fc.nat(99), fc.nat(REQUEST_LOG_SAMPLING.thereafter - 1))),
      { seed, numRuns: 660 },
    );
    return drawn.filter(([chance, turn], at) => {
      if (chance < (at < 600 ? percentBefore : percentAfter)) return findOutage('a.test', 500, 1);
      return turn === 0 && findOutage('a.test', 200, REQUEST_LOG_SAMPLING.thereafter);
    }).length;
  }
  for (let seed = 1; seed <= 20; seed++) {
    expect(await counted(seed, 0, 100)).toBeGreaterThan(50);
    expect(await counted(seed, 1.5 * seed, 1.5 * seed)).toBe(0);
  }
});
