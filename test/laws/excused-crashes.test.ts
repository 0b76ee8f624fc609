/**
 * A crash fails no update while a service that the task may need is down, and the task is then monitored anew
 * (rule C60). Each seed draws an app that crashes whenever that service is away. The oracle is the command's
 * result, and the release that runs in the end.
 */
import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import { DEPENDS_ON_LABEL } from '../../protocol/base/formats/labels.ts';
import { createRandom, randomBelow } from '../../protocol/base/random.ts';
import { die, type ImageModel } from '../../sim/engine/engine.ts';
import { type Mesh, runFor } from '../../sim/mesh/mesh.ts';
import { imagesOf } from '../unit/mesh/releases.ts';
import { begin as beginDeploy, deployFile, overlayMesh } from '../unit/mesh/whole/stack.ts';

interface Story {
  /** `db` has data, `api` is named by `depends_on`, and `cache` is merely of the same deploy */
  other: 'db' | 'api' | 'cache';
  /** how long the other service needs to start again */
  downSeconds: number;
  replicas: number;
  action?: 'pause' | 'rollback' | undefined;
  appHasData?: boolean;
  /** the new app also crashes by itself, so long after each start */
  crashesAfterMs?: number | undefined;
  /** false: the other service is left alone */
  restarts?: boolean;
  /** from then on the other service crashes at each start */
  staysDown?: boolean;
}

function specsOf(story: Story, version: number): ServiceSpec[] {
  const service = (name: string, tag: number, hasData: boolean, port: number): ServiceSpec => {
    const Mounts = hasData ? [{ Type: 'volume' as const, Source: name, Target: '/data' }] : [];
    const ContainerSpec = { Image: `${name}:${tag}`, Healthcheck: { Test: ['CMD', 'true'] }, Mounts };
    const EndpointSpec = { Ports: [{ PublishedPort: port, TargetPort: 80 }] };
    return { Name: `s_${name}`, TaskTemplate: { ContainerSpec }, EndpointSpec };
  };
  const app = service('app', version, story.appHasData ?? false, 8080);
  app.Mode = { Replicated: { Replicas: story.replicas } };
  if (story.action) app.UpdateConfig = { FailureAction: story.action };
  if (story.other === 'api') app.Labels = { [DEPENDS_ON_LABEL]: 's_api:service_started' };
  const isUpdated = story.other === 'cache' && story.restarts !== false;
  const other = service(story.other, isUpdated ? version : 1, story.other === 'db', 8081);
  if (story.other === 'cache') other.UpdateConfig = { Order: 'stop-first' };
  return [app, other];
}

function containersOf(mesh: Mesh, image: string) {
  return mesh.hosts.flatMap(({ engine }) =>
    [...engine.containers.values()]
      .filter(({ plan, seen }) => plan.image.startsWith(image) && seen.state === 'running')
      .map(({ seen }) => ({ isHealthy: seen.health === 'healthy', crash: () => die(engine, seen.name, 1) })),
  );
}

function play(story: Story, seed = 1) {
  function image(name: string): Partial<ImageModel> {
    if (!name.startsWith('app')) return { healthyMs: story.downSeconds * 1_000 };
    return name === 'app:2' && story.crashesAfterMs ? { exitMs: story.crashesAfterMs, exitCode: 1 } : {};
  }
  const mesh = overlayMesh({ hosts: 3, seed, image });
  expect(deployFile(mesh, specsOf(story, 1))).toBe(true);
  runFor(mesh, 60_000);
  let isToRestart = story.other !== 'cache' && story.restarts !== false;
  let crashes = 0;
  function eachLook(): void {
    const [apps, others] = [containersOf(mesh, 'app:2'), containersOf(mesh, story.other)];
    if (isToRestart && apps.some(({ isHealthy }) => isHealthy)) {
      isToRestart = false;
      for (const { crash } of others) crash();
    } else if (!others.some(({ isHealthy }) => isHealthy)) {
      for (const { crash } of story.staysDown ? [...apps, ...others] : apps) crash();
      crashes += apps.length;
    }
  }
  const began = mesh.world.now;
  const hasWorked = deployFile(mesh, specsOf(story, 2), { eachLook });
  const seconds = (mesh.world.now - began) / 1_000;
  runFor(mesh, 10_000);
  return { hasWorked, seconds, crashes, apps: imagesOf(mesh, 'app') };
}

function draw(seed: number): Story {
  const random = createRandom(seed);
  const oneOf = <T>(choices: readonly T[]): T => choices[randomBelow(random, choices.length)]!;
  return {
    other: oneOf(['db', 'api', 'cache'] as const),
    downSeconds: oneOf([3, 8, 25]),
    replicas: oneOf([1, 2]),
    action: oneOf([undefined, 'pause', 'rollback'] as const),
    crashesAfterMs: oneOf([undefined, undefined, 8_000]),
  };
}

const SEEDS = Array.from({ length: Number(process.env['SHOAL_TEST_SEEDS'] ?? 12) }, (_, at) => at + 1);

it.each(SEEDS)('an update fails only for crashes of its own, with seed %i', (seed) => {
  const story = draw(seed);
  const { hasWorked, crashes, apps } = play(story, seed);
  const told = JSON.stringify(story);
  expect(crashes, told).toBeGreaterThan(0);
  expect(hasWorked, told).toBe(story.crashesAfterMs === undefined);
  const survivor = hasWorked ? 'app:2' : 'app:1';
  expect(
    apps.filter((one) => one === survivor),
    told,
  ).toHaveLength(story.replicas);
});

it('an app with data is not put back while its dependency restarts', () => {
  const story = { other: 'api', downSeconds: 5, replicas: 1, appHasData: true } as const;
  expect(play(story)).toMatchObject({ hasWorked: true, apps: ['app:2'] });
});

it.each(['db', 'api', 'cache'] as const)('a bad release fails at its first crash while %s is up', (other) => {
  const story = { other, downSeconds: 1, replicas: 2, crashesAfterMs: 4_000, restarts: false };
  const { hasWorked, seconds } = play({ ...story, action: 'pause' });
  expect(hasWorked).toBe(false);
  expect(seconds).toBeLessThan(2 * (story.crashesAfterMs / 1_000));
});

it('a dependency that does not come back keeps no update open', () => {
  const story = { other: 'api', downSeconds: 1, replicas: 1, action: 'rollback', staysDown: true } as const;
  expect(play(story)).toMatchObject({ hasWorked: false, apps: ['app:1'] });
});

it.each<[string, Partial<ImageModel>]>([
  ['cannot be pulled', { missing: true }],
  ['cannot start', { refusal: 'no such user' }],
  ['is a worker that has just started', { listens: { ports: [], afterMs: 0 } }],
])('a bad release fails at its first crash beside a service with data that %s', (_, model) => {
  const crashesAfterMs = 8_000;
  const models: Record<string, Partial<ImageModel>> = { 'app:2': { exitMs: crashesAfterMs, exitCode: 1 } };
  const mesh = overlayMesh({
    hosts: 3,
    image: (name) => (name.startsWith('db') ? model : (models[name] ?? {})),
  });
  function file(version: number): ServiceSpec[] {
    const [app, db] = specsOf({ other: 'db', downSeconds: 0, replicas: 1, action: 'rollback' }, version);
    const ContainerSpec = {
      ...db!.TaskTemplate.ContainerSpec,
      Image: `db:${version}`,
      Healthcheck: undefined,
    };
    return [app!, { Name: db!.Name, TaskTemplate: { ContainerSpec } }];
  }
  beginDeploy(mesh, file(1));
  runFor(mesh, 60_000);
  beginDeploy(mesh, file(2));
  runFor(mesh, 2.5 * crashesAfterMs);
  expect(imagesOf(mesh, 'app')).toEqual(['app:1']);
});
