/**
 * A release whose containers work passes, whatever ran before it, and leaves no problem behind (rule C59).
 */
import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import { createRandom, randomBelow } from '../../protocol/base/random.ts';
import { overallStatus } from '../../protocol/views/overview/status.ts';
import type { ImageModel } from '../../sim/engine/engine.ts';
import { runFor, runUntilTrue, stateOf } from '../../sim/mesh/mesh.ts';
import { deployAndWait } from '../unit/mesh/deploy-and-wait.ts';
import { release, releaseMesh, service } from '../unit/mesh/releases.ts';
import { hostOf } from '../unit/mesh/scenario.ts';

const SEEDS = Number(process.env['SHOAL_TEST_SEEDS'] ?? 9);

interface Version {
  model: Partial<ImageModel>;
  restart?: 'none' | 'on-failure';
}

const EARLIER: (Version | null)[] = [
  null,
  { model: {} },
  { model: { exitMs: 1_000, exitCode: 1 } },
  { model: { exitMs: 1_000, exitCode: 0 } },
  { model: { exitMs: 25_000, exitCode: 1 } },
  { model: { exitMs: 1_000, exitCode: 1 }, restart: 'none' },
  { model: { missing: true } },
  { model: { refusal: 'no such program' } },
  { model: { stopMs: 45_000 } },
];

const goodVersions = (slowMs: number): Version[] => [
  { model: { exitMs: 1_000 }, restart: 'none' },
  { model: { healthyMs: slowMs } },
  { model: {}, restart: 'none' },
  { model: { exitMs: 20_000 + slowMs } },
  { model: { exitMs: 1_000 }, restart: 'on-failure' },
  { model: { pullMs: slowMs / 10 } },
  { model: {} },
];

function specOf(image: string, { model, restart }: Version, replicas: number): ServiceSpec {
  const spec = service(image, replicas);
  const { TaskTemplate: task } = spec;
  if (restart) task.RestartPolicy = { Condition: restart };
  if (model.healthyMs) task.ContainerSpec.Healthcheck = { Test: ['CMD', 'true'], StartPeriod: 90e9 };
  if (model.stopMs) task.ContainerSpec.StopGracePeriod = 50e9;
  return spec;
}

it.each(Array.from({ length: SEEDS }, (_, seed) => seed))('a good release passes: seed %i', (seed) => {
  const random = createRandom(seed);
  const earlier = EARLIER[seed % EARLIER.length];
  // A version that ends at once must not replace a server that works.
  const wasServing = earlier && !earlier.model.exitMs;
  const versions = goodVersions(1_000 + randomBelow(random, 70_000)).filter(
    ({ model, restart }) => !(wasServing && restart && model.exitMs),
  );
  const good = versions[randomBelow(random, versions.length)]!;
  const replicas = 1 + randomBelow(random, 2);
  const image = (name: string) => (name === 'app:1' ? earlier! : good).model;
  const mesh = releaseMesh(1 + randomBelow(random, 2), { seed, image });
  const host = hostOf(mesh, 1);
  if (earlier) release(mesh, host, [specOf('app:1', earlier, replicas)]);
  runFor(mesh, 5_000 + randomBelow(random, 90_000));

  const { isGood, text } = deployAndWait(mesh, [specOf('app:2', good, replicas)]);
  expect(isGood, `${JSON.stringify({ earlier, good })} ${text}`).toBe(true);
  runUntilTrue(mesh, 2_000, () => overallStatus(stateOf(host)).isWell);
  expect(overallStatus(stateOf(host)).troubles).toEqual([]);
});
