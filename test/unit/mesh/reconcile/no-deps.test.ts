/** A deploy that leaves out a missing or stopped dependency keeps `depends_on` (rule C56). */

import { describe, expect, it } from 'vitest';
import { boot, cutPower } from '../../../../sim/machine/host.ts';
import { command, type Mesh, runFor } from '../../../../sim/mesh/mesh.ts';
import { releaseMesh } from '../releases.ts';
import {
  begin,
  containersOf,
  deployFile,
  MIGRATED,
  needs,
  order,
  service,
  servicesIn,
} from '../whole/stack.ts';

function image(name: string) {
  if (name.startsWith('migrate')) return { exitMs: 600_000, exitCode: 0 };
  return name.startsWith('db') ? { healthyMs: 15_000 } : {};
}

const images = (mesh: Mesh): string[] =>
  containersOf(mesh)
    .map(({ plan }) => plan.image)
    .sort();

const db = service('db:one');
db.TaskTemplate.ContainerSpec.Healthcheck = { Test: ['CMD', 'ask'] };
const web = (tag: string) => service(`web:${tag}`, undefined, needs('db', 'service_healthy'));
const NO_DEPS = { named: ['s_web'], alsoInFile: ['s_db', 's_migrate'] };

function stop(mesh: Mesh, name: string): void {
  order(mesh, { command: 'stop', names: [name] });
  runFor(mesh, 15_000);
}

function powerCut(mesh: Mesh): void {
  for (const host of mesh.hosts) cutPower(host);
  for (const host of mesh.hosts) boot(host);
}

describe.each([
  ['missing', undefined],
  ['stopped', 's_db'],
  ['stopped with its stack', 's'],
])('with a dependency that is %s', (_, stopped) => {
  function withoutDatabase(): Mesh {
    const mesh = releaseMesh(2, { image });
    if (stopped) deployFile(mesh, [db, web('one')]);
    if (stopped) stop(mesh, stopped);
    expect(deployFile(mesh, [web('two')], NO_DEPS)).toBe(true);
    runFor(mesh, 15_000);
    return mesh;
  }

  it('the service runs, also after a power cut, and keeps the entry', () => {
    const mesh = withoutDatabase();
    powerCut(mesh);
    runFor(mesh, 20_000);
    expect(images(mesh)).toEqual(['web:two']);
    expect(servicesIn(mesh).find(({ name }) => name === 's_web')?.dependsOn).toHaveLength(1);
    expect(begin(mesh, [db, web('two')])[1]).toMatchObject({ service: 's_web', result: 'unchanged' });
  });

  it('the service can be scaled, rolled back and edited', () => {
    const mesh = withoutDatabase();
    expect(deployFile(mesh, [web('three')], NO_DEPS)).toBe(true);
    order(mesh, { command: 'rollback', service: 's_web' });
    runFor(mesh, 30_000);
    order(mesh, { command: 'scale', service: 's_web', replicas: 2 });
    runFor(mesh, 15_000);
    expect(images(mesh)).toEqual(['web:two', 'web:two']);
    const change = { image: 'web:four' };
    order(mesh, { command: 'update', service: 's_web', change });
    runFor(mesh, 60_000);
    expect(images(mesh)).toEqual(['web:four', 'web:four']);
  });

  it('the order holds again once the dependency runs', () => {
    const mesh = withoutDatabase();
    deployFile(mesh, [db], { named: ['s_db'], alsoInFile: ['s_web'] });
    powerCut(mesh);
    runFor(mesh, 12_000);
    expect(images(mesh)).toEqual(['db:one']);
    runFor(mesh, 20_000);
    expect(images(mesh)).toEqual(['db:one', 'web:two']);
  });
});

it('a release waits for a job that is left out only while that job runs', () => {
  const mesh = releaseMesh(1, { image });
  const app = (tag: string) => service(`web:${tag}`, undefined, MIGRATED);
  begin(mesh, [service('migrate:one')]);
  runFor(mesh, 5_000);
  begin(mesh, [app('one')], NO_DEPS);
  runFor(mesh, 15_000);
  expect(images(mesh)).toEqual(['migrate:one']);
  stop(mesh, 's_migrate');
  for (const tag of ['two', 'three']) expect(deployFile(mesh, [app(tag)], NO_DEPS)).toBe(true);
  runFor(mesh, 15_000);
  expect(images(mesh)).toEqual(['web:three']);
});

it('a dependency that the file lacks too is refused', () => {
  const mesh = releaseMesh(1, { image });
  const part = { stack: 's', services: [web('one')], named: ['s_web'], alsoInFile: ['s_other'] };
  const answer = command(mesh, mesh.hosts[0]!, { command: 'deploy', ...part });
  runFor(mesh, 1_000);
  expect(answer.result).toMatchObject({ ok: false, failure: { kind: 'start-order' } });
});
