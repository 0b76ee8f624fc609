/**
 * A service that a failed rename has stopped starts again, unless that could lose writes (rules C91, C92).
 */

import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { fileUses } from '../../../../protocol/model/files/uses.ts';
import { newestFileVersion } from '../../../../protocol/model/objects/files/versions.ts';
import { overallStatus } from '../../../../protocol/views/overview/status.ts';
import { die, running } from '../../../../sim/engine/engine.ts';
import { cutPower, stallMain } from '../../../../sim/machine/host.ts';
import {
  command,
  createMesh,
  type Mesh,
  type MeshOptions,
  runFor,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { CONFIRMED, db, homeOf, image, mountedIn } from '../../../laws/switches.ts';
import { releaseMesh } from '../releases.ts';
import { CI, content, deploying, secret, spec, usersMesh, volume } from '../users.ts';
import {
  begin,
  containersOf,
  deployFile,
  MIGRATED,
  namesIn,
  order,
  PAUSES,
  planIn,
  service,
  servicesIn,
  startedIn,
} from './stack.ts';

function withContainer(one: ServiceSpec, more: object): ServiceSpec {
  Object.assign(one.TaskTemplate.ContainerSpec, more);
  return one;
}

const named = (name: string, tag: string, source = 'data', more: Partial<ServiceSpec> = {}): ServiceSpec =>
  withContainer(db(tag, source, { Name: `s_${name}`, ...more }), { Healthcheck: { Test: ['CMD', 'true'] } });

const anonymous = (tag: string, more: Partial<ServiceSpec> = {}): ServiceSpec =>
  withContainer(service(tag, undefined, more), { Mounts: [{ Type: 'volume', Target: '/files' }] });

function started(file = [named('db', 'good')], hosts = 2, model: MeshOptions['image'] = image): Mesh {
  const mesh = releaseMesh(hosts, { image: model });
  expect(deployFile(mesh, file)).toBe(true);
  return mesh;
}

function imagesAfter(mesh: Mesh, ms = 30_000): string[] {
  runFor(mesh, ms);
  return containersOf(mesh)
    .map(({ plan }) => plan.image)
    .sort();
}

const rollBack = (mesh: Mesh, force = true) => order(mesh, { command: 'rollbackStack', stack: 's', force });

function expectReturn(mesh: Mesh, source = 'data'): void {
  for (let looks = 0; looks < 100; looks++) {
    runFor(mesh, 300);
    expect(mountedIn(mesh).length).toBeLessThan(2);
  }
  expect([startedIn(mesh), imagesAfter(mesh, 0), mountedIn(mesh)]).toEqual([['s_db'], ['db:good'], [source]]);
  expect(mesh.hosts.filter(({ engine }) => engine.volumes.has(source))).toHaveLength(1);
}

function expectQuestion(mesh: Mesh): void {
  expect(startedIn(mesh)).not.toContain('s_db');
  expect(() => rollBack(mesh, false)).toThrow('s_db would get a different image');
}

it.each([
  ['crashes', 'data'],
  ['crashes', '/srv/data'],
  ['missing', 'data'],
  ['refused', 'data'],
])('the old service returns if the new one %s on %s', (fault, source) => {
  const mesh = started([named('db', 'good', source)]);
  expect(deployFile(mesh, [named('store', fault, source)])).toBe(false);
  expectReturn(mesh, source);
});

it.each<[string, ServiceSpec]>([
  ['only fails its check, and may be converting the files', named('store', 'sick')],
  ['says pause', named('store', 'crashes', 'data', PAUSES)],
  ['says continue', named('store', 'crashes', 'data', { UpdateConfig: { FailureAction: 'continue' } })],
])('a successor stays until the advised rollback if it %s', (_, successor) => {
  const mesh = started([named('db', 'good'), service('web:1')]);
  deployFile(mesh, [successor, service('web:2')]);
  expect(imagesAfter(mesh, 120_000)).not.toContain('db:good');
  expect(startedIn(mesh)).toEqual(['s_store', 's_web']);
  const fixes = overallStatus(stateOf(mesh.hosts[0]!)).troubles.flatMap(({ fixes = [] }) => fixes);
  expect(fixes.map((one) => one.command)).toContain('shoal rollback s');
  rollBack(mesh);
  expect([imagesAfter(mesh), startedIn(mesh)]).toEqual([
    ['db:good', 'web:1'],
    ['s_db', 's_web'],
  ]);
});

it.each(['store', 'third'])(
  'the rollback asks and returns after a second try as %s has failed too',
  (name) => {
    const mesh = started();
    deployFile(mesh, [named('store', 'sick')]);
    expect(deployFile(mesh, [named(name, 'crashes')])).toBe(false);
    expectQuestion(mesh);
    rollBack(mesh);
    expectReturn(mesh);
  },
);

it('a successor that is on its way is never undone', () => {
  const mesh = started();
  const home = homeOf(mesh, 'data');
  stallMain(home, 500);
  const services = [named('store', 'good')];
  command(mesh, mesh.hosts.find((one) => one !== home)!, {
    command: 'deploy',
    stack: 's',
    prune: true,
    services,
  });
  runFor(mesh, 30_000);
  expect([namesIn(mesh), mountedIn(mesh)]).toEqual([['s_store'], ['data']]);
});

it.each([[['next']], [['crashes', 'next']]])('the rename stays once it has worked, after %s', (tags) => {
  const mesh = started();
  for (const tag of tags) expect(deployFile(mesh, [named('store', tag)])).toBe(tag === 'next');
  expect([namesIn(mesh), planIn(mesh).returns.filter(({ replaces }) => replaces)]).toEqual([['s_store'], []]);
});

it.each([true, false])('the previous file removes the stopped successor (prune: %s)', (prune) => {
  const mesh = started();
  deployFile(mesh, [named('store', 'missing')]);
  expect(deployFile(mesh, [named('db', 'good')], { prune })).toBe(true);
  expect([imagesAfter(mesh), namesIn(mesh)]).toEqual([['db:good'], ['s_db']]);
});

it('a successor that works on the data stays, although another new service has failed', () => {
  const mesh = started();
  deployFile(mesh, [named('store', 'next'), service('db:crashes', undefined, { Name: 's_worker' })]);
  runFor(mesh, 120_000);
  expectQuestion(mesh);
});

it.each([
  ['during the start period', 200_000, { StartPeriod: 300e9 }],
  ['after a failed health check', null, {}],
])('a successor stays if its host goes down %s', (_, healthyMs, check) => {
  const mesh = started([db('good', 'data')], 3, (name) => (name === 'db:slow' ? { healthyMs } : {}));
  begin(mesh, [withContainer(named('store', 'slow'), { Healthcheck: { Test: ['CMD', 'true'], ...check } })]);
  expect(imagesAfter(mesh, 60_000)).toEqual(['db:slow']);
  cutPower(homeOf(mesh, 'data'));
  runFor(mesh, 400_000);
  expectQuestion(mesh);
});

it('a successor stays if it has worked for a minute before it begins to crash', () => {
  let isBroken = false;
  const slow = { healthyMs: 200_000 };
  const mesh = started([db('good', 'old')], 2, (name) =>
    name === 'web:slow' ? slow : image(isBroken ? 'crashes' : name),
  );
  homeOf(mesh, 'old').engine.volumes.set('new', 0);
  const Healthcheck = { Test: ['CMD', 'true'], StartPeriod: 300e9 };
  begin(
    mesh,
    [named('store', 'next', 'new'), withContainer(service('web:slow'), { Healthcheck })],
    CONFIRMED,
  );
  runFor(mesh, 60_000);
  isBroken = true;
  const { engine } = homeOf(mesh, 'new');
  die(engine, running(engine).find(({ name }) => name.includes('store'))!.name, 1);
  runFor(mesh, 300_000);
  expect(planIn(mesh).loses).toContain('new');
  expectQuestion(mesh);
});

it('the volume of a successor that has never started holds no undo back', () => {
  const mesh = started();
  homeOf(mesh, 'data').engine.volumes.set('new', 0);
  deployFile(mesh, [named('store', 'missing', 'new')], CONFIRMED);
  expectReturn(mesh);
});

it('a working successor without data goes back too, and a dropped service returns', () => {
  const mesh = started([db('good', 'data'), service('web:1'), service('cache:1')]);
  deployFile(mesh, [named('store', 'crashes'), service('web:2', undefined, { Name: 's_site' })]);
  expect(imagesAfter(mesh)).toEqual(['cache:1', 'db:good', 'web:1']);
});

it.each([{}, { Mode: { Global: {} } }])('a successor with anonymous volumes stays (%j)', (more) => {
  const mesh = started([anonymous('files:good', more), db('good', 'data')]);
  deployFile(mesh, [anonymous('files:good', { ...more, Name: 's_uploads' }), named('store', 'crashes')]);
  runFor(mesh, 30_000);
  expect(startedIn(mesh)).toContain('s_uploads');
});

it('a service returns to its own anonymous volume', () => {
  const mesh = started([anonymous('db:good')]);
  const volumes = () =>
    mesh.hosts.map(({ engine }) => [...engine.volumes.keys()].filter((one) => one !== 'data'));
  const before = volumes();
  deployFile(mesh, [named('store', 'crashes')]);
  expect([imagesAfter(mesh), volumes()]).toEqual([['db:good'], before]);
});

it.each([
  ['2', 'web:2'],
  ['bad', 'web:1'],
])('after migration %s and a failed rename, the client runs %s', (tag, web) => {
  const mesh = started([service('migrate:1'), service('web:1', undefined, MIGRATED), db('good', 'data')]);
  deployFile(mesh, [
    service(`migrate:${tag}`),
    service('web:2', undefined, MIGRATED),
    named('store', 'crashes'),
  ]);
  expect(imagesAfter(mesh, 120_000)).toEqual(['db:good', web]);
});

it('the old service does not wait for the migration of the failed release', () => {
  const mesh = started([service('migrate:1'), db('good', 'data', MIGRATED)]);
  deployFile(mesh, [service('migrate:bad'), named('store', 'next', 'data', MIGRATED)]);
  expect(imagesAfter(mesh)).toEqual(['db:good']);
});

it('the old service returns with the present value of an external secret', () => {
  const mesh = releaseMesh(2, { image });
  order(mesh, { command: 'setFile', file: content('key', 'revoked'), stack: null });
  deployFile(mesh, [withContainer(db('good', 'data'), secret('key'))]);
  begin(mesh, [named('store', 'crashes')]);
  order(mesh, { command: 'setFile', file: content('key', 'present'), stack: null });
  expect(imagesAfter(mesh, 120_000)).toEqual(['db:good']);
  const present = newestFileVersion(stateOf(mesh.hosts[0]!).table, 'secret', 'key');
  const old = servicesIn(mesh).find(({ name }) => name === 's_db')!;
  expect(fileUses(old.spec).map(({ id }) => id)).toEqual([present?.id]);
});

it.each(['data', '/srv/data'])('the old service waits for a successor that is slow to leave %s', (source) => {
  const mesh = started([db('good', source)], 2, (name) => ({ ...image(name), stopMs: 8_000 }));
  deployFile(mesh, [named('store', 'sick', source)]);
  rollBack(mesh);
  expectReturn(mesh, source);
});

it('a job that was stopped during its run does not run again', () => {
  const mesh = releaseMesh(2, { image });
  begin(mesh, [db('good', 'data', { Mode: { ReplicatedJob: {} } })]);
  expect(imagesAfter(mesh, 70_000)).toEqual(['db:good']);
  deployFile(mesh, [named('store', 'crashes')]);
  expect(imagesAfter(mesh)).not.toContain('db:good');
});

it('the old service returns only to hosts that can run its image', () => {
  const mesh = createMesh({ hosts: 2, image });
  mesh.hosts[1]!.engine.info.arch = 'aarch64';
  runFor(mesh, 10_000);
  const platforms = { images: { 'db:good': ['linux/amd64'] } };
  deployFile(mesh, [db('good', 'data', { Mode: { Global: {} } })], { platforms });
  deployFile(mesh, [named('store', 'crashes')]);
  expect(imagesAfter(mesh)).toEqual(['db:good']);
  expect(mesh.hosts.map(({ engine }) => running(engine).length)).toEqual([1, 0]);
});

it('the old service of a deployer returns with its own secret and its domain', () => {
  const { mesh, tell, held } = usersMesh(2, { image });
  function release(name: string, Image: string): string {
    const container = { Image, Mounts: [volume('shop_data')], ...secret(`${name}_key`) };
    const services = [spec(name, container, { Labels: { 'shoal.host': 'a.preview.test:80' } })];
    return tell(deploying('shop', services, { files: [content(`${name}_key`)], prune: true }), CI);
  }
  expect(release('shop_db', 'db:good')).not.toContain('may not');
  runFor(mesh, 30_000);
  expect(release('shop_store', 'db:crashes')).toBe('');
  expect(imagesAfter(mesh, 600_000)).toEqual(['db:good']);
  expect(held('shop_db')?.spec.Labels?.['shoal.host']).toBe('a.preview.test:80');
});
