/** A release that crashes after its monitoring period, while its deploy is still open (rule C24). */

import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { askedRelease } from '../../../../protocol/model/services/releases/list.ts';
import { die } from '../../../../sim/engine/engine.ts';
import { type Mesh, runFor } from '../../../../sim/mesh/mesh.ts';
import { releaseMesh } from '../releases.ts';
import { begin, containersOf, deployFile, MIGRATED, service, servicesIn } from './stack.ts';

/** `ends-15-1` exits with code 1 after 15 s. A `slow` image is healthy after 55 s. */
function image(name: string) {
  if (name.startsWith('migrate')) return { exitMs: 2_000, exitCode: 0 };
  const [, seconds, code] = /ends-(\d+)-(\d)/.exec(name) ?? [];
  return {
    ...(seconds && { exitMs: Number(seconds) * 1_000, exitCode: Number(code) }),
    ...(name.includes('slow') && { healthyMs: 55_000 }),
  };
}

function file(migration: string, web: string, worker: string, more: Partial<ServiceSpec> = {}) {
  const front = service(`app:${web}`, undefined, { Name: 's_web', ...MIGRATED });
  front.TaskTemplate.ContainerSpec.Healthcheck = { Test: ['CMD', 'true'], StartPeriod: 120e9 };
  const back = service(`app:${worker}`, undefined, { Name: 's_worker', ...MIGRATED, ...more });
  back.TaskTemplate.RestartPolicy = { Condition: 'any' };
  return [service(`migrate:${migration}`), front, back];
}

function started(): Mesh {
  const mesh = releaseMesh(2, { image });
  deployFile(mesh, file('1', '1', '1'));
  runFor(mesh, 40_000);
  return mesh;
}

const outcomeIn = (mesh: Mesh): string[] =>
  ['s_web', 's_worker'].map((name) => {
    const { releases, spec } = servicesIn(mesh).find((one) => one.name === name)!;
    return `${askedRelease(releases)?.verdict?.state} ${spec.TaskTemplate.ContainerSpec.Image}`;
  });

it.each([
  ['fails too', '2', 'slow-ends-58-1', 'ends-15-1', 'undone app:1'],
  ['fails after the first crash', '2', 'slow-ends-28-1', 'ends-22-1', 'undone app:1'],
  ['stays for its migration', '2', 'slow', 'ends-15-1', 'kept app:slow'],
  ['goes back with it', '1', 'slow', 'ends-15-1', 'undone app:1'],
])('a worker that keeps crashing goes back, and the web server %s', (_, migration, web, worker, ofWeb) => {
  const mesh = started();
  expect(deployFile(mesh, file(migration, web, worker))).toBe(false);
  runFor(mesh, 90_000);
  expect(outcomeIn(mesh)).toEqual([ofWeb, 'undone app:1']);
  expect(containersOf(mesh).map(({ plan }) => plan.image)).not.toContain(`app:${worker}`);
});

it.each<[string, string, Partial<ServiceSpec>]>([
  ['exits with 0 on purpose', 'ends-15-0', {}],
  ['says `continue`', 'ends-15-1', { UpdateConfig: { FailureAction: 'continue' } }],
])('a worker that %s fails no deploy', (_, worker, more) => {
  const mesh = started();
  begin(mesh, file('1', 'slow', worker, more));
  runFor(mesh, 120_000);
  expect(outcomeIn(mesh)).toEqual(['worked app:slow', `worked app:${worker}`]);
});

it('a single crash fails no deploy', () => {
  const mesh = started();
  let hasCrashed = false;
  const crashAt = mesh.world.now + 58_000;
  function eachLook(): void {
    if (hasCrashed || mesh.world.now < crashAt) return;
    hasCrashed = true;
    const { seen } = containersOf(mesh).find(({ plan }) => plan.image === 'app:2')!;
    for (const { engine } of mesh.hosts) if (engine.containers.has(seen.name)) die(engine, seen.name, 1);
  }
  expect([deployFile(mesh, file('1', 'slow', '2'), { eachLook }), hasCrashed]).toEqual([true, true]);
});
