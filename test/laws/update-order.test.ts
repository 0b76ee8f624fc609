/**
 * A task without requests never overlaps with its successor, and a broken release leaves it running
 * (rules C58, D8).
 */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import { running } from '../../sim/engine/engine.ts';
import type { ImageModel } from '../../sim/engine/model.ts';
import { addHost, runFor } from '../../sim/mesh/mesh.ts';
import { imagesOf, infoOf, release, releaseMesh, service } from '../unit/mesh/releases.ts';
import { draw, mostAtOnce, SEEDS } from './projects.ts';

const BEHAVIOURS: Record<string, Partial<ImageModel>> = {
  good: {},
  crashes: { exitMs: 3_000, exitCode: 1 },
  refused: { refusal: 'no such program' },
  missing: { missing: true },
  // `service` gives this image a health check.
  slow: { healthyMs: null },
};
const KINDS = [...Object.keys(BEHAVIOURS), 'good'];

const story = fc.record({
  hosts: fc.integer({ min: 1, max: 3 }),
  replicas: fc.constantFrom(1, 1, 2, 'global' as const),
  stopMs: fc.constantFrom(100, 8_000),
  policy: fc.constantFrom(undefined, 'pause' as const, 'rollback' as const),
  kinds: fc.shuffledSubarray(KINDS, { minLength: KINDS.length }),
});

it.each(SEEDS)('a worker never runs twice, and outlasts broken releases, with seed %i', async (seed) => {
  const { hosts, replicas, stopMs, policy, kinds } = await draw(story, seed);
  const listens = { ports: [], afterMs: 0 };
  const image = (name: string) => ({ listens, stopMs, ...BEHAVIOURS[name.split(/[:.]/)[1]!] });
  const mesh = releaseMesh(hosts, { image, seed });
  const tasks = replicas === 'global' ? hosts : replicas;
  let good = '';
  for (const [at, kind] of ['good', ...kinds].entries()) {
    const name = `worker:${kind}.${at}`;
    const spec = service(name, tasks);
    if (replicas === 'global') spec.Mode = { Global: {} };
    if (policy) spec.UpdateConfig = { FailureAction: policy };
    if (kind === 'good') good = name;
    release(mesh, mesh.hosts[at % hosts]!, [spec]);
    const about = JSON.stringify({ name, hosts, replicas, policy, kinds });
    expect(mostAtOnce(mesh, ['worker'], kind === 'slow' ? 300_000 : 70_000), about).toEqual([tasks]);
    expect(imagesOf(mesh, 'worker'), about).toEqual(Array(tasks).fill(good));
    expect(infoOf(mesh, 'worker')?.update, about).toBe(
      kind === 'good' || policy === 'rollback' ? null : 'paused',
    );
  }
});

it.each<[string, Partial<ServiceSpec>, number]>([
  ['listen-0', {}, 1],
  ['listen-0', { Labels: { 'shoal.listens': 'none' } }, 1],
  ['listen-0', { Labels: { 'shoal.default-port': '80' } }, 2],
  ['listen-0', { Labels: { 'shoal.host': 'a.test:80' } }, 2],
  ['listen-0', { UpdateConfig: { Order: 'start-first' } }, 2],
  ['listen-0-80', {}, 2],
  ['unknown', {}, 2],
])('an update of %s with %j runs %i at once', (tag, more, most) => {
  const mesh = releaseMesh(1);
  const counts = [1, 2].flatMap((version) => {
    release(mesh, mesh.hosts[0]!, [{ ...service(`app:${tag}.${version}`), ...more }]);
    return mostAtOnce(mesh, ['app'], 20_000);
  });
  expect(counts).toEqual([1, most]);
});

it('the same deploy tries a worker again that was put back', () => {
  const broken = { ...BEHAVIOURS['crashes'] };
  const image = (name: string) => ({
    listens: { ports: [], afterMs: 0 },
    ...(name === 'worker:2' && broken),
  });
  const mesh = releaseMesh(2, { image });
  function after(name: string): string[] {
    release(mesh, mesh.hosts[0]!, [service(name)]);
    runFor(mesh, 30_000);
    return imagesOf(mesh, 'worker');
  }
  for (const name of ['worker:1', 'worker:2', 'worker:2']) expect(after(name)).toEqual(['worker:1']);
  broken.exitMs = null;
  expect(after('worker:2')).toEqual(['worker:2']);
});

it('replicas of a worker still move to a new host', () => {
  const mesh = releaseMesh(1);
  release(mesh, mesh.hosts[0]!, [service('worker:listen-0', 2)]);
  runFor(mesh, 20_000);
  addHost(mesh);
  runFor(mesh, 180_000);
  expect(mesh.hosts.map(({ engine }) => running(engine).length)).toEqual([1, 1]);
});
