/**
 * A heal fails no host on its own side, and hides no loss (rule V39). All times are virtual.
 * `SHOAL_TEST_SEEDS` sets the number of seeds.
 */

import { expect, it } from 'vitest';
import { createRandom, hash32, randomBelow } from '../../protocol/base/random.ts';
import { hostState } from '../../protocol/membership/verdict/view.ts';
import { running } from '../../sim/engine/engine.ts';
import { cutPower, type Host } from '../../sim/machine/host.ts';
import { alive, heal, type Mesh, runFor, runUntilTrue, split, stateOf } from '../../sim/mesh/mesh.ts';
import { createCrowd, deployCounted } from '../../sim/run/overload.ts';

const SEEDS = Array.from({ length: Number(process.env.SHOAL_TEST_SEEDS ?? 2) }, (_, at) => at + 1);
const HOSTS = 12;

function splitForAWhile(mesh: Mesh, seed: number): Host[][] {
  const random = createRandom(hash32(`heal ${seed}`));
  const size = 3 + randomBelow(random, HOSTS / 2 - 2);
  const sides = [mesh.hosts.slice(0, size), mesh.hosts.slice(size)];
  split(mesh, ...sides);
  runFor(mesh, 20_000 + randomBelow(random, 10_000));
  return sides;
}

const hasFailedAt = (judge: Host, { id }: Host): boolean => hostState(stateOf(judge), id) === 'failed';

const containersOf = ({ hosts }: Mesh): string[] =>
  hosts.flatMap(({ name, engine }) => running(engine).map(({ id }) => `${name} ${id}`));

it.each(SEEDS)('slow hosts fail no host of their own side, and replace no task, with seed %i', (seed) => {
  const mesh = createCrowd({ seed, shares: Array(HOSTS).fill(1 / 40) });
  deployCounted(mesh, 'shop', { services: 1, replicas: HOSTS, labels: { 'shoal.rebalance': 'false' } });
  const originals = containersOf(mesh);
  const sides = splitForAWhile(mesh, seed);
  const known = containersOf(mesh);
  heal(mesh);
  const wrong = new Set<string>();
  for (let ms = 0; ms < 15_000; ms += 20) {
    runFor(mesh, 20);
    for (const side of sides)
      for (const judge of side)
        for (const host of side) if (hasFailedAt(judge, host)) wrong.add(`${judge.name} fails ${host.name}`);
    for (const container of containersOf(mesh)) if (!known.includes(container)) wrong.add(container);
  }
  expect([...wrong]).toEqual([]);
  expect(containersOf(mesh)).toEqual(expect.arrayContaining(originals));
});

/** Returns the time until all other hosts have failed this one. */
function lose(mesh: Mesh, host: Host): number {
  cutPower(host);
  return runUntilTrue(mesh, 30_000, () => alive(mesh).every((judge) => hasFailedAt(judge, host)));
}

/** Two missed heartbeats, a connect, and time for the news to spread. */
const USUAL_MS = 3_600;

it.each(SEEDS)(
  'hosts that are lost with or after a heal fail within the usual time, with seed %i',
  (seed) => {
    const mesh = createCrowd({ seed, shares: Array(HOSTS).fill(1) });
    const [small = [], large = []] = splitForAWhile(mesh, seed);
    heal(mesh);
    // The sides meet within two seconds, and only then does the host get its new observers.
    expect(lose(mesh, small[0]!)).toBeLessThan(USUAL_MS + 2_000);
    for (const host of [small[1]!, large[0]!, small[2]!, large[1]!]) {
      runFor(mesh, 3_000);
      expect(lose(mesh, host), host.name).toBeLessThan(USUAL_MS);
    }
  },
);
