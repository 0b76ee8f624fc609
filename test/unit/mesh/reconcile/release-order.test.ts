/**
 * A new release starts only after the new releases that it depends on, and the former one serves meanwhile
 * (rule C27).
 */

import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { dryRunDeploy } from '../../../../protocol/control/commands/dry-run.ts';
import { fileUses } from '../../../../protocol/model/files/uses.ts';
import { newestFileVersion } from '../../../../protocol/model/objects/files/versions.ts';
import { storedFileInfo } from '../../../../protocol/views/queries/files.ts';
import { volumeInfo } from '../../../../protocol/views/queries/volumes.ts';
import { running } from '../../../../sim/engine/engine.ts';
import { boot, cutPower } from '../../../../sim/machine/host.ts';
import {
  commandOk,
  heal,
  type Mesh,
  runFor,
  runUntilTrue,
  split,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { AFTER_MIGRATION, imagesOf, infoOf, release, releaseMesh, service, shop } from '../releases.ts';
import { hostOf } from '../scenario.ts';

const until = (mesh: Mesh, name: string, images: string[], ms = 60_000): number =>
  runUntilTrue(
    mesh,
    ms,
    () => imagesOf(mesh, name).join() === images.join(),
    () => `${imagesOf(mesh, name)} ${JSON.stringify(infoOf(mesh, name))}`,
  );

/** Returns a mesh that runs release 1, and whose migration of release 2 has just begun. */
function migrating(migration: string, hosts = 3): Mesh {
  const mesh = releaseMesh(hosts);
  release(mesh, hostOf(mesh, 1), shop('ok-1', '1'));
  until(mesh, 'app', ['app:1', 'app:1']);
  release(mesh, hostOf(mesh, 1), shop(migration, '2'));
  until(mesh, 'migrate', [`migrate:${migration}`]);
  return mesh;
}

it('the app is replaced only after the new migration has ended well', () => {
  const mesh = migrating('ok-15');
  runFor(mesh, 14_000);
  expect(imagesOf(mesh, 'app')).toEqual(['app:1', 'app:1']);
  expect(infoOf(mesh, 'app')).toMatchObject({
    update: 'updating',
    progress: expect.stringMatching(/is waiting for migrate/),
  });
  until(mesh, 'app', ['app:2', 'app:2']);
  runUntilTrue(mesh, 20_000, () => infoOf(mesh, 'app')?.update === null);
});

it('after a failed migration lost, drained, added and rebooted tasks start in the former release', () => {
  const mesh = migrating('fail-2');
  runFor(mesh, 5_000);
  expect(infoOf(mesh, 'app')).toMatchObject({ update: null, wentBack: true, image: 'app:1' });
  commandOk(mesh, hostOf(mesh, 2), { command: 'scale', service: 'app', replicas: 3 });
  const three = ['app:1', 'app:1', 'app:1'];
  until(mesh, 'app', three);
  for (const host of mesh.hosts) cutPower(host);
  for (const host of mesh.hosts) boot(host);
  until(mesh, 'app', three);
  cutPower(hostOf(mesh, 3));
  commandOk(mesh, hostOf(mesh, 1), { command: 'setAvailability', host: 'h2', availability: 'drain' });
  runFor(mesh, 30_000);
  expect(imagesOf(mesh, 'app')).toEqual(three);
  expect(hostOf(mesh, 1).engine.started.length).toBeGreaterThanOrEqual(3);
});

it('the same files run a failed job again, and a mended job lets the release in', () => {
  const mesh = migrating('fail-2');
  runFor(mesh, 5_000);
  expect(release(mesh, hostOf(mesh, 2), shop('fail-2', '2')).map(({ result }) => result)).toEqual([
    'updated',
    'updated',
  ]);
  until(mesh, 'migrate', ['migrate:fail-2']);
  runFor(mesh, 5_000);
  expect(imagesOf(mesh, 'app')).toEqual(['app:1', 'app:1']);
  release(mesh, hostOf(mesh, 3), shop('ok-2', '2'));
  until(mesh, 'app', ['app:2', 'app:2']);
  runFor(mesh, 20_000);
  expect(release(mesh, hostOf(mesh, 1), shop('ok-2', '2')).map(({ result }) => result)).toEqual([
    'unchanged',
    'unchanged',
  ]);
});

it('a second deploy of the app alone still waits for the running migration', () => {
  const mesh = migrating('ok-15');
  release(mesh, hostOf(mesh, 2), shop('ok-15', '3'));
  runFor(mesh, 12_000);
  expect(imagesOf(mesh, 'app')).toEqual(['app:1', 'app:1']);
  until(mesh, 'app', ['app:3', 'app:3']);
});

it('the release goes on when the host that took the deploy dies, and keeps a later scaling', () => {
  const mesh = releaseMesh(3);
  release(mesh, hostOf(mesh, 1), shop('ok-1', '1'));
  until(mesh, 'app', ['app:1', 'app:1']);
  // A migration that is lost with its host would fail the release.
  const migration = service('migrate:ok-15');
  migration.TaskTemplate.Placement = { Constraints: ['node.hostname!=h1'] };
  release(mesh, hostOf(mesh, 1), [service('app:2', 2, AFTER_MIGRATION), migration]);
  until(mesh, 'migrate', ['migrate:ok-15']);
  commandOk(mesh, hostOf(mesh, 2), { command: 'scale', service: 'app', replicas: 3 });
  cutPower(hostOf(mesh, 1));
  until(mesh, 'app', ['app:2', 'app:2', 'app:2'], 90_000);
});

it('a release that begins behind a cut does not undo a later command of the other side', () => {
  const mesh = migrating('ok-15');
  split(mesh, [hostOf(mesh, 1)], [hostOf(mesh, 2), hostOf(mesh, 3)]);
  commandOk(mesh, hostOf(mesh, 2), { command: 'update', service: 'app', change: { image: 'app:3' } });
  runUntilTrue(mesh, 60_000, () => imagesOf(mesh, 'app').includes('app:2'));
  heal(mesh);
  until(mesh, 'app', ['app:3', 'app:3'], 90_000);
});

it('update waits for no other service, and says that it drops the release', () => {
  const mesh = migrating('ok-60');
  const { result } = commandOk(mesh, hostOf(mesh, 2), {
    command: 'update',
    service: 'app',
    change: { image: 'app:3' },
  });
  expect(JSON.stringify(result)).toContain('the pending version is dropped');
  until(mesh, 'app', ['app:3', 'app:3'], 30_000);
  runFor(mesh, 90_000);
  expect(imagesOf(mesh, 'app')).toEqual(['app:3', 'app:3']);
});

it.each(['app', 'migrate'])('a rollback of %s leaves the former app in place', (name) => {
  const mesh = migrating('ok-15');
  commandOk(mesh, hostOf(mesh, 2), { command: 'rollback', service: name });
  runFor(mesh, 60_000);
  expect(imagesOf(mesh, 'app')).toEqual(['app:1', 'app:1']);
});

it('the former files drop a release that waits', () => {
  const mesh = migrating('fail-2');
  release(mesh, hostOf(mesh, 2), shop('ok-1', '1'));
  runUntilTrue(mesh, 30_000, () => infoOf(mesh, 'migrate')?.update === null);
  expect(infoOf(mesh, 'app')).toMatchObject({ update: null, running: 2, image: 'app:1' });
});

it('each service of a chain waits for the new release of the one before, a new service too', () => {
  const mesh = releaseMesh();
  const chain = (db: string, migration: string, app: string) => [
    service(`app:${app}`, 1, AFTER_MIGRATION),
    service(`migrate:${migration}`, 1, 'db:service_healthy'),
    service(`db:${db}`),
  ];
  release(mesh, hostOf(mesh, 1), chain('slow-1', 'ok-1', '1'));
  until(mesh, 'app', ['app:1']);
  release(mesh, hostOf(mesh, 1), [service('worker:1', 1, AFTER_MIGRATION), ...chain('slow-9', 'ok-5', '2')]);
  runFor(mesh, 8_000);
  expect(['migrate', 'worker', 'app'].flatMap((name) => imagesOf(mesh, name))).toEqual(['app:1']);
  until(mesh, 'migrate', ['migrate:ok-5']);
  runFor(mesh, 4_000);
  expect(['worker', 'app'].flatMap((name) => imagesOf(mesh, name))).toEqual(['app:1']);
  until(mesh, 'worker', ['worker:1']);
  until(mesh, 'app', ['app:2']);
});

it('an unchanged app starts after a power cut although the latest migration has failed', () => {
  const mesh = releaseMesh(1);
  release(mesh, hostOf(mesh, 1), shop('ok-1', '1', 1));
  until(mesh, 'app', ['app:1']);
  release(mesh, hostOf(mesh, 1), shop('fail-1', '1', 1));
  runFor(mesh, 5_000);
  cutPower(hostOf(mesh, 1));
  boot(hostOf(mesh, 1));
  until(mesh, 'app', ['app:1']);
});

it('a volume that only the waiting release names is in use, and that release starts on its host', () => {
  const mesh = releaseMesh();
  const withData = (spec: ServiceSpec): ServiceSpec => {
    const Mounts = [{ Type: 'volume', Source: 'data', Target: '/data' }];
    return { ...spec, TaskTemplate: { ContainerSpec: { ...spec.TaskTemplate.ContainerSpec, Mounts } } };
  };
  release(mesh, hostOf(mesh, 1), [withData(service('old:1')), ...shop('ok-1', '1', 1)]);
  until(mesh, 'app', ['app:1']);
  commandOk(mesh, hostOf(mesh, 1), { command: 'removeServices', services: ['old'] });
  release(mesh, hostOf(mesh, 1), [withData(service('app:2', 1, AFTER_MIGRATION)), service('migrate:ok-9')]);
  expect(volumeInfo(stateOf(hostOf(mesh, 1)), 'data').services).toEqual(['app']);
  until(mesh, 'app', ['app:2']);
  expect(mesh.hosts.filter(({ engine }) => engine.volumes.has('data'))).toHaveLength(1);
});

it('a dry run shows the release that would wait', () => {
  const mesh = releaseMesh();
  release(mesh, hostOf(mesh, 1), shop('ok-1', '1'));
  until(mesh, 'app', ['app:1', 'app:1']);
  const plans = dryRunDeploy(stateOf(hostOf(mesh, 1)), {
    command: 'deploy',
    stack: null,
    services: shop('ok-2', '2'),
  });
  expect(plans).toMatchObject([
    {
      tasks: [{ action: 'replace' }, { action: 'replace' }],
    },
    {},
  ]);
});

it.each([
  ['migrate:fail-2', AFTER_MIGRATION],
  ['cache:slow-900', 'cache:service_healthy'],
])('a running app waits for a dependency that the same deploy creates: %s', (image, dependsOn) => {
  const mesh = releaseMesh(1);
  release(mesh, hostOf(mesh, 1), [service('app:1')]);
  until(mesh, 'app', ['app:1']);
  release(mesh, hostOf(mesh, 1), [service('app:2', 1, dependsOn), service(image)]);
  runFor(mesh, 15_000);
  expect(imagesOf(mesh, 'app')).toEqual(['app:1']);
  release(mesh, hostOf(mesh, 1), [
    service('app:2', 1, dependsOn),
    service(image.replace('fail', 'ok').replace('900', '1')),
  ]);
  until(mesh, 'app', ['app:2']);
});

it('a repeated deploy still waits for a dependency that is not healthy', () => {
  const mesh = releaseMesh(1);
  const files = (api: string, app: string) => [
    service(`api:${api}`),
    service(`app:${app}`, 1, 'api:service_healthy'),
  ];
  release(mesh, hostOf(mesh, 1), files('slow-1', '1'));
  until(mesh, 'app', ['app:1']);
  for (let time = 0; time < 2; time++) {
    release(mesh, hostOf(mesh, 1), files('slow-25', '2'));
    runFor(mesh, 10_000);
    expect(imagesOf(mesh, 'app')).toEqual(['app:1']);
  }
  until(mesh, 'app', ['app:2']);
});

it('a fix of the migration alone brings no undone release back, and the file does', () => {
  const mesh = releaseMesh(1);
  const app = (tag: string) => service(`app:${tag}`, 1, `${AFTER_MIGRATION}:restart`);
  release(mesh, hostOf(mesh, 1), [app('1'), service('migrate:ok-1')]);
  until(mesh, 'app', ['app:1']);
  release(mesh, hostOf(mesh, 1), [app('2'), service('migrate:fail-1')]);
  runFor(mesh, 5_000);
  commandOk(mesh, hostOf(mesh, 1), {
    command: 'update',
    service: 'migrate',
    change: { image: 'migrate:ok-2' },
  });
  runFor(mesh, 60_000);
  expect(imagesOf(mesh, 'app')).toEqual(['app:1']);
  release(mesh, hostOf(mesh, 1), [app('2'), service('migrate:ok-2')]);
  until(mesh, 'app', ['app:2']);
});

it('a secret that only the waiting release has is in use, and that release gets its new content', () => {
  const mesh = releaseMesh(1);
  const host = hostOf(mesh, 1);
  const set = (content: string) =>
    commandOk(mesh, host, {
      command: 'setFile',
      stack: null,
      file: { kind: 'secret', name: 'pw', bytes: Buffer.from(content), isFolder: false },
    });
  set('wrong');
  release(mesh, host, shop('ok-1', '1', 1));
  until(mesh, 'app', ['app:1']);
  const app = service('app:2', 1, AFTER_MIGRATION);
  app.TaskTemplate.ContainerSpec['Secrets'] = [{ SecretName: 'pw', File: { Name: 'pw' } }];
  release(mesh, host, [app, service('migrate:ok-20')]);
  commandOk(mesh, host, { command: 'scale', service: 'app', replicas: 2 });
  set('right');
  const newest = newestFileVersion(stateOf(host).table, 'secret', 'pw')!;
  expect(storedFileInfo(stateOf(host), newest).services).toEqual(['app']);
  until(mesh, 'app', ['app:2', 'app:2']);
  const used = [...stateOf(host).services.values()].flatMap(({ spec }) => fileUses(spec));
  expect(used.map(({ id }) => id)).toEqual([newest.id]);
});

it('a release is undone if the release that it waits for is dropped', () => {
  const mesh = releaseMesh(1);
  const files = (job: string, tag: string) => [
    ...shop(job, tag, 1),
    service(`proxy:${tag}`, 1, 'app:service_started'),
  ];
  release(mesh, hostOf(mesh, 1), files('ok-1', '1'));
  until(mesh, 'proxy', ['proxy:1']);
  release(mesh, hostOf(mesh, 1), files('ok-9', '2'));
  commandOk(mesh, hostOf(mesh, 1), { command: 'rollback', service: 'app' });
  runFor(mesh, 1_000);
  expect(infoOf(mesh, 'proxy')).toMatchObject({ wentBack: true, image: 'proxy:1' });
  release(mesh, hostOf(mesh, 1), files('ok-9', '2'));
  until(mesh, 'proxy', ['proxy:2']);
});

it('a service with `restart: true` moves to the new network of its dependency before the watch ends', () => {
  const mesh = releaseMesh(1);
  const app = service('app:1', 1, 'vpn:service_started:restart');
  app.TaskTemplate.ContainerSpec.Labels = { 'shoal.joins': 'network=vpn' };
  release(mesh, hostOf(mesh, 1), [app, service('vpn:1')]);
  until(mesh, 'app', ['app:1']);
  release(mesh, hostOf(mesh, 1), [app, service('vpn:2')]);
  runFor(mesh, 4_000);
  const { engine } = hostOf(mesh, 1);
  const joined = running(engine).map((one) => engine.containers.get(one.joined ?? '')?.plan.image);
  expect(joined).toContain('vpn:2');
});

it('--prune asks nothing, and removes a service only once the deploy has worked', () => {
  const mesh = releaseMesh(1);
  const prune = (image: string): string => {
    const services = [service(image), service('db:1')];
    const { result } = commandOk(mesh, hostOf(mesh, 1), {
      command: 'deploy',
      stack: 's',
      prune: true,
      services,
    });
    runFor(mesh, 90_000);
    return JSON.stringify(result);
  };
  prune('web:1');
  expect(prune('api:fail-0.1')).not.toContain('"level":"ask"');
  expect([imagesOf(mesh, 'web'), imagesOf(mesh, 'api')]).toEqual([['web:1'], []]);
  prune('api:1');
  expect([infoOf(mesh, 'web'), imagesOf(mesh, 'api')]).toEqual([undefined, ['api:1']]);
});
