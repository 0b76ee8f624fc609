/** A release that crashes after its monitoring period, while its deploy is still open (rule C24). */

import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { askedRelease } from '../../../../protocol/model/services/releases/list.ts';
import { die } from '../../../../sim/engine/engine.ts';
import { cutPower } from '../../../../sim/machine/host.ts';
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
    crash(mesh, 'app:2');
  }
  expect([deployFile(mesh, file('1', 'slow', '2'), { eachLook }), hasCrashed]).toEqual([true, true]);
});

/** Ends the first running container of this image with an error. */
function crash(mesh: Mesh, image: string): void {
  const { seen } = containersOf(mesh).find(({ plan }) => plan.image === image)!;
  for (const { engine } of mesh.hosts) if (engine.containers.has(seen.name)) die(engine, seen.name, 1);
}

const onHost = (spec: ServiceSpec, name: string): ServiceSpec => ({
  ...spec,
  TaskTemplate: { ...spec.TaskTemplate, Placement: { Constraints: [`node.hostname==${name}`] } },
});

function withData(spec: ServiceSpec): ServiceSpec {
  spec.TaskTemplate.ContainerSpec.Mounts = [{ Type: 'volume', Source: spec.Name, Target: '/data' }];
  return spec;
}

it('the command fails if the worker crashes while a web server with uploads is still rolling', () => {
  const mesh = releaseMesh(2, { image });
  const stack = (tag: string, worker: string) => [
    withData(service(`app:${tag}`, undefined, { Name: 's_web', UpdateConfig: { Monitor: 20e9 } })),
    file('1', '1', worker, { Labels: {} })[2]!,
  ];
  deployFile(mesh, stack('1', '1'));
  runFor(mesh, 40_000);
  expect(deployFile(mesh, stack('2', 'ends-13-1'))).toBe(false);
  runFor(mesh, 60_000);
  expect(outcomeIn(mesh)[1]).toBe('undone app:1');
});

it('a crash while the database restarts is not the first of two', () => {
  const mesh = releaseMesh(2, { image });
  const db = withData(service('db:1'));
  db.TaskTemplate.RestartPolicy = { Condition: 'any', Delay: 3e9 };
  deployFile(mesh, [db, ...file('1', '1', '1')]);
  runFor(mesh, 40_000);
  begin(mesh, [db, ...file('1', 'slow', '2')]);
  runFor(mesh, 15_000);
  for (const one of ['db:1', 'app:2']) {
    crash(mesh, one);
    runFor(mesh, 1_000);
  }
  runFor(mesh, 38_000);
  crash(mesh, 'app:2');
  runFor(mesh, 60_000);
  expect(outcomeIn(mesh)).toEqual(['worked app:slow', 'worked app:2']);
});

it('crashes just after the loss of a host fail no deploy', () => {
  const mesh = releaseMesh(3, { image });
  const stack = (web: string, worker: string) => file('1', web, worker).map((one) => onHost(one, 'h1'));
  deployFile(mesh, stack('1', '1'));
  runFor(mesh, 40_000);
  begin(mesh, stack('slow', '2'));
  runFor(mesh, 15_000);
  cutPower(mesh.hosts[2]!);
  for (const pauseMs of [20_000, 5_000]) {
    runFor(mesh, pauseMs);
    crash(mesh, 'app:2');
  }
  runFor(mesh, 80_000);
  expect(outcomeIn(mesh)).toEqual(['worked app:slow', 'worked app:2']);
});

it('a worker that keeps crashing goes back although the judge is lost', () => {
  const mesh = releaseMesh(3, { image });
  const stack = (web: string, worker: string) => file('1', web, worker).map((one) => onHost(one, 'h1'));
  deployFile(mesh, stack('1', '1'));
  runFor(mesh, 40_000);
  begin(mesh, stack('slow', 'ends-15-1'), { host: mesh.hosts[2]! });
  runFor(mesh, 22_000);
  cutPower(mesh.hosts[2]!);
  runFor(mesh, 180_000);
  expect(outcomeIn(mesh)).toEqual(['undone app:1', 'undone app:1']);
});

it('`max_failure_ratio` tolerates a replica that keeps crashing', () => {
  const mesh = releaseMesh(2, { image });
  const more = { Mode: { Replicated: { Replicas: 2 } }, UpdateConfig: { MaxFailureRatio: 0.5 } };
  deployFile(mesh, file('1', '1', '1', more));
  runFor(mesh, 40_000);
  begin(mesh, file('1', 'slow', '2', more));
  runFor(mesh, 20_000);
  for (let crashes = 0; crashes < 2; crashes++) {
    runFor(mesh, 15_000);
    crash(mesh, 'app:2');
  }
  runFor(mesh, 27_000);
  expect(outcomeIn(mesh)).toEqual(['worked app:slow', 'worked app:2']);
});

it('a web server with uploads that has failed and stays does not excuse the worker', () => {
  const mesh = releaseMesh(2, { image });
  const stack = (web: string, worker: string) => [
    withData(service(`app:${web}`, undefined, { Name: 's_web', UpdateConfig: { Monitor: 20e9 } })),
    file('1', '1', worker, { Labels: {} })[2]!,
  ];
  deployFile(mesh, stack('1', '1'));
  runFor(mesh, 40_000);
  begin(mesh, stack('ends-18-1', 'ends-13-1'));
  runFor(mesh, 120_000);
  expect(outcomeIn(mesh)[1]).toBe('undone app:1');
});
