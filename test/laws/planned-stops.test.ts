/**
 * A planned change never takes a group below both what served before and what its budget allows, and it ends
 * once the damage does (rules C80, C81). The oracle counts the healthy containers in the engines.
 */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import { running, sicken } from '../../sim/engine/engine.ts';
import { boot, cutPower } from '../../sim/machine/host.ts';
import { alive, commandOk, type Mesh, runFor, runUntilTrue } from '../../sim/mesh/mesh.ts';
import { AFTER_MIGRATION, imagesOf, release, releaseMesh, service } from '../unit/mesh/releases.ts';
import { draw, SEEDS } from './projects.ts';

const image = (name: string) => ({
  healthyMs: 2_000,
  exitMs: name === 'db:crashes' ? 8_000 : null,
  exitCode: 1,
});
const operator = (mesh: Mesh) => alive(mesh)[0]!;
const deploy = (mesh: Mesh, specs: ServiceSpec[]) => release(mesh, operator(mesh), specs, undefined, 'shop');

/** The healthy containers, in the order of their names. */
const serving = (mesh: Mesh) =>
  alive(mesh)
    .flatMap((host) => running(host.engine).map((seen) => ({ host, ...seen })))
    .filter(({ health }) => health === 'healthy')
    .sort((a, b) => a.name.localeCompare(b.name));

function database(Name: string, tag: string, replicas = 1, dependsOn?: string): ServiceSpec {
  const spec = { ...service(`db:${tag}`, replicas, dependsOn), Name };
  Object.assign(spec.TaskTemplate.ContainerSpec, {
    Healthcheck: { Test: ['CMD', 'true'] },
    Mounts: [{ Type: 'volume', Source: Name, Target: '/data' }],
  });
  return spec;
}

const members = (tag: string, size = 3, dependsOn?: string): ServiceSpec[] =>
  Array.from({ length: size }, (_, at) => database(`db${at}`, tag, 1, at === 0 ? dependsOn : undefined));

function meshWith(specs: ServiceSpec[], seed = 1): Mesh {
  const mesh = releaseMesh(3, { image, seed });
  deploy(mesh, specs);
  runFor(mesh, 20_000);
  return mesh;
}

/** Returns the fewest containers that were healthy at once. */
function fewestDuring(mesh: Mesh, ms: number, isDone = () => false): number {
  let fewest = serving(mesh).length;
  for (let at = 0; at < ms && !isDone(); at += 200) {
    runFor(mesh, 200);
    fewest = Math.min(fewest, serving(mesh).length);
  }
  return fewest;
}

const story = fc.record({
  size: fc.integer({ min: 3, max: 4 }),
  victim: fc.integer({ min: 1, max: 2 }),
  parallelism: fc.constantFrom(1, 1, 1, 2),
  change: fc.constantFrom('update', 'restart', 'rollback'),
  dependsOn: fc.constantFrom(undefined, 'db2:service_healthy', 'db1:service_started'),
});
const KINDS = ['replicas', 'members'].flatMap((group) =>
  ['sick', 'lost'].map((damage) => ({ group, damage })),
);
const CASES = SEEDS.flatMap((seed) => KINDS.map((kind, at) => ({ ...kind, seed: seed * KINDS.length + at })));

it.each(CASES)(
  '$group keep their budget with one $damage, with seed $seed',
  async ({ group, damage, seed }) => {
    const drawn = await draw(story, seed);
    const { size, parallelism, change } = drawn;
    const about = JSON.stringify(drawn);
    const config = parallelism > 1 ? { Parallelism: parallelism } : undefined;
    function specs(tag: string, ForceUpdate = 0): ServiceSpec[] {
      const all = group === 'members' ? members(tag, size, drawn.dependsOn) : [database('db', tag, size)];
      for (const spec of all) Object.assign(spec.TaskTemplate, { ForceUpdate });
      return all.map((spec) => ({ ...spec, UpdateConfig: config, RollbackConfig: config }));
    }
    const mesh = meshWith(specs('1'), seed);
    if (change === 'rollback') {
      deploy(mesh, specs('2'));
      expect(fewestDuring(mesh, 70_000), about).toBeGreaterThanOrEqual(size - parallelism);
    }
    const old = serving(mesh);
    expect(old, about).toHaveLength(size);
    const victim = old[drawn.victim]!;
    if (damage === 'sick') sicken(victim.host.engine, victim.name);
    else cutPower(victim.host);
    runFor(mesh, 40_000);
    const before = serving(mesh).length;
    expect(before, about).toBeLessThan(size);

    if (change === 'rollback')
      commandOk(mesh, operator(mesh), { command: 'rollbackStack', stack: 'shop', force: true });
    else deploy(mesh, change === 'update' ? specs('2') : specs('1', 1));
    const ignoresLoss = change === 'rollback' && damage === 'lost';
    const floor = ignoresLoss ? before - parallelism : Math.min(before, size - parallelism);
    const replaced = () => serving(mesh).filter(({ name }) => !old.some((one) => one.name === name)).length;
    if (damage === 'lost') {
      expect(fewestDuring(mesh, 60_000), about).toBeGreaterThanOrEqual(floor);
      if (ignoresLoss && !drawn.dependsOn) expect(replaced(), about).toBe(before);
      boot(victim.host);
    }
    const fewest = fewestDuring(mesh, 180_000, () => replaced() === size);
    expect(fewest, about).toBeGreaterThanOrEqual(floor);
    expect(replaced(), about).toBe(size);
  },
);

it('a release that crashes reaches one member, and its fix reaches all', () => {
  const mesh = meshWith(members('1'));
  deploy(mesh, members('crashes'));
  expect(fewestDuring(mesh, 60_000)).toBe(2);
  expect(imagesOf(mesh, 'db').filter((one) => one === 'db:1').length).toBeGreaterThanOrEqual(2);
  runUntilTrue(mesh, 60_000, () => serving(mesh).length === 3);
  runFor(mesh, 4_000);
  deploy(mesh, members('2'));
  expect(fewestDuring(mesh, 60_000)).toBe(2);
  expect(imagesOf(mesh, 'db')).toEqual(['db:2', 'db:2', 'db:2']);
});

it.each([
  { size: 3, allowDowntime: true },
  { size: 2, allowDowntime: false },
])('$size services stop together with allowDowntime: $allowDowntime', ({ size, allowDowntime }) => {
  const mesh = meshWith(members('1', size));
  commandOk(mesh, operator(mesh), {
    command: 'deploy',
    stack: 'shop',
    services: members('2', size),
    allowDowntime,
  });
  expect(fewestDuring(mesh, 10_000)).toBe(0);
});

/** Each member depends on the one before it. */
const chain = (tag: string, condition: string, ofFirst?: string): ServiceSpec[] =>
  [0, 1, 2].map((at) => database(`db${at}`, tag, 1, at > 0 ? `db${at - 1}:${condition}` : ofFirst));

function chainWithSick(victim: number, condition: string): Mesh {
  const mesh = meshWith(chain('1', condition));
  const { host, name } = serving(mesh)[victim]!;
  sicken(host.engine, name);
  runFor(mesh, 10_000);
  return mesh;
}

it.each([
  { victim: 1, condition: 'service_healthy' },
  { victim: 2, condition: 'service_started' },
  { victim: 1, condition: 'service_started:restart' },
  { victim: 2, condition: 'service_healthy:restart' },
])('the broken member $victim goes before its dependencies with $condition', ({ victim, condition }) => {
  const mesh = chainWithSick(victim, condition);
  deploy(mesh, chain('2', condition));
  expect(fewestDuring(mesh, 70_000)).toBe(2);
  expect(imagesOf(mesh, 'db')).toEqual(['db:2', 'db:2', 'db:2']);
});

it('a broken member still waits for the migration that its dependencies wait for', () => {
  const mesh = chainWithSick(2, 'service_healthy');
  deploy(mesh, [service('migrate:endless'), ...chain('2', 'service_healthy', AFTER_MIGRATION)]);
  runFor(mesh, 30_000);
  expect(imagesOf(mesh, 'db')).toEqual(['db:1', 'db:1', 'db:1']);
});

it.each([
  { size: 2, volume: 'dump', fewest: 0 },
  { size: 3, volume: 'db0', fewest: 2 },
])(
  'a job that writes to $volume does not decide whether $size databases take turns',
  ({ size, volume, fewest }) => {
    const job = { ...database(volume, '1', 0), Name: 'migrate' };
    job.TaskTemplate.RestartPolicy = { Condition: 'none' };
    const mesh = meshWith([...members('1', size), job, service('app:1', 1, AFTER_MIGRATION)]);
    deploy(mesh, members('2', size));
    expect(fewestDuring(mesh, 10_000)).toBe(fewest);
  },
);
