/** The return of a renamed service harms nothing else that the deploy has changed (rule C94). */

import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { DOMAINS_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { type Mesh, runFor } from '../../../../sim/mesh/mesh.ts';
import { db, image } from '../../../laws/switches.ts';
import { releaseMesh } from '../releases.ts';
import {
  at,
  behindDomain,
  containersOf,
  deployFile,
  namesIn,
  openPorts,
  order,
  planIn,
  routeAt,
  service,
  start,
} from './stack.ts';

function withData(spec: ServiceSpec, name: string, Source = 'data'): ServiceSpec {
  spec.TaskTemplate.ContainerSpec.Mounts = [{ Type: 'volume', Source, Target: '/data' }];
  return { ...spec, Name: `s_${name}` };
}

function startWithRules(...services: ServiceSpec[]): Mesh {
  const mesh = start(service('other:good'));
  const value = { allow: ['192.0.2.0/24'], users: [], ask: null, headers: [] };
  for (const name of ['staff', 'guests'])
    order(mesh, { command: 'putObject', type: 'access-rule', name, value });
  expect(deployFile(mesh, services)).toBe(true);
  return mesh;
}

function rollBack(mesh: Mesh): void {
  const { isDue, asks } = planIn(mesh);
  expect(isDue).toBe(true);
  order(mesh, { command: 'rollbackStack', stack: 's', force: asks.length > 0 });
  runFor(mesh, 30_000);
}

function anonymous(): ServiceSpec {
  const spec = service('mysql:good');
  spec.TaskTemplate.ContainerSpec.Mounts = [{ Type: 'volume', Target: '/var/lib/mysql' }];
  return spec;
}

it.each([
  [undefined, 'a.test'],
  ['staff', 'a.test'],
  [undefined, 'c.test'],
  ['staff', 'c.test'],
])('a service with the rule %s gets none from a neighbour of its successor at %s', (rule, domain) => {
  const mesh = startWithRules(withData(service('app:good-80', undefined, at('a.test', rule)), 'web'));
  deployFile(mesh, [
    withData(service('app:bad-80', undefined, at('b.test', 'guests')), 'admin', 'more'),
    withData(service('app:bad-80', undefined, at(domain, rule)), 'site'),
  ]);
  rollBack(mesh);
  expect(behindDomain(mesh, 'a.test')).toEqual(['app:good-80']);
  expect(routeAt(mesh, 'a.test')?.lock?.rule).toBe(rule);
});

it.each(['guests', 'staff only /admin'])('a rule does not give way to %s of another site', (rule) => {
  const mesh = startWithRules(withData(service('app:good-80', undefined, at('a.test', 'staff')), 'web'));
  const before = routeAt(mesh, 'a.test')?.lock;
  deployFile(mesh, [withData(service('app:bad-80', undefined, at('b.test', rule)), 'blog', 'more')]);
  rollBack(mesh);
  expect(routeAt(mesh, 'a.test')?.lock).toEqual(before);
});

it('a rule gives way to that of the successor with the data, at whatever domain', () => {
  const mesh = startWithRules(withData(service('app:good-80', undefined, at('a.test', 'guests')), 'web'));
  deployFile(mesh, [withData(service('app:bad-80', undefined, at('b.test', 'staff')), 'site')]);
  rollBack(mesh);
  expect(routeAt(mesh, 'a.test')?.lock?.rule).toBe('staff');
});

it('data that the deploy has locked stays locked, although a public service has taken its domain', () => {
  const mesh = startWithRules(withData(service('app:good-80', undefined, at('a.test')), 'web'));
  deployFile(mesh, [
    withData(service('app:bad-80', undefined, at('b.test', 'staff')), 'site'),
    service('notice:good-80', undefined, at('a.test')),
  ]);
  order(mesh, { command: 'rollbackStack', stack: 's', force: true });
  runFor(mesh, 30_000);
  expect(behindDomain(mesh, 'a.test')).toEqual(['app:good-80']);
  expect(routeAt(mesh, 'a.test')?.lock?.rule).toBe('staff');
});

it('a domain keeps its default port beside another published port', () => {
  const old = withData(service('app:good-3000', 8080, { Labels: { [DOMAINS_LABEL]: 'a.test' } }), 'web');
  old.EndpointSpec!.Ports!.push({ PublishedPort: 9090, TargetPort: 9000 });
  const mesh = startWithRules(old);
  deployFile(mesh, [withData(service('app:bad-80', undefined, at('a.test', 'staff')), 'site')]);
  rollBack(mesh);
  expect(behindDomain(mesh, 'a.test')).toEqual(['app:good-3000']);
  expect(openPorts(mesh)).not.toContain(8080);
});

it('so does an added domain in the rollback of a service', () => {
  const old = service('app:good-3000', 8080);
  old.EndpointSpec!.Ports!.push({ PublishedPort: 9090, TargetPort: 9000 });
  const mesh = startWithRules(old);
  const routes = [{ name: 'a.test', path: '', port: null, redirect: null, isPlain: false }];
  order(mesh, { command: 'expose', service: 's_app', routes });
  const Labels = { ...at('b.test', 'staff').Labels, [DOMAINS_LABEL]: 'b.test:3000' };
  deployFile(mesh, [service('app:next-3000', undefined, { Labels })]);
  order(mesh, { command: 'rollback', service: 's_app' });
  runFor(mesh, 60_000);
  expect(behindDomain(mesh, 'a.test')).toEqual(['app:good-3000']);
});

it('a domain keeps its default port if that port must stay closed', () => {
  const Labels = { [DOMAINS_LABEL]: 'a.test' };
  const mesh = startWithRules(withData(service('app:good-3000', 8080, { Labels }), 'web'));
  deployFile(mesh, [withData(service('app:bad-80', undefined, at('a.test', 'staff')), 'site')]);
  rollBack(mesh);
  expect([namesIn(mesh), openPorts(mesh)]).toEqual([['s_web'], []]);
  expect(behindDomain(mesh, 'a.test')).toEqual(['app:good-3000']);
});

it('a global database in an anonymous volume does not return', () => {
  const mesh = releaseMesh(2, { image });
  deployFile(mesh, [{ ...anonymous(), Mode: { Global: {} } }]);
  deployFile(mesh, [withData(service('mysql:crashes'), 'store')]);
  expect([namesIn(mesh), planIn(mesh).returns]).toEqual([['s_store'], []]);
});

it.each([
  ['renamed', [withData(service('mysql:good'), 'sql', 'tables')]],
  ['dropped', []],
])('the command takes no client back to a database that was %s and stays removed', (_, successors) => {
  const mesh = releaseMesh(2, { image });
  deployFile(mesh, [anonymous(), service('web:1'), db('good', 'data')]);
  deployFile(mesh, [...successors, service('web:2'), db('crashes', 'data', { Name: 's_store' })]);
  runFor(mesh, 30_000);
  expect(namesIn(mesh)).not.toContain('s_mysql');
  expect(planIn(mesh).returns.map((one) => one.service)).toEqual(['s_web', 's_db']);
  expect(planIn(mesh).isDue).toBeUndefined();
});

it('a service that stays removed holds no rollback back that changes only what has failed', () => {
  const mesh = releaseMesh(2, { image });
  deployFile(mesh, [anonymous(), db('good', 'data')]);
  deployFile(mesh, [db('crashes', 'data', { Name: 's_store' })]);
  rollBack(mesh);
  expect(containersOf(mesh).map(({ plan }) => plan.image)).toEqual(['db:good']);
});

it('a domain stays behind the rule that its successor has at another one', () => {
  const mesh = startWithRules(withData(service('app:good-80', undefined, at('a.test')), 'web'));
  deployFile(mesh, [withData(service('app:bad-80', undefined, at('b.test', 'staff')), 'site')]);
  rollBack(mesh);
  expect(routeAt(mesh, 'a.test')?.lock?.rule).toBe('staff');
});

it.each([
  ['asks before it removes a working successor with an anonymous volume', true],
  ['removes a working successor without data by itself', false],
])('the rollback of two renames %s', (_, hasVolume) => {
  const mesh = releaseMesh(2, { image });
  const files = service('files:good');
  if (hasVolume) files.TaskTemplate.ContainerSpec.Mounts = [{ Type: 'volume', Target: '/uploads' }];
  deployFile(mesh, [files, db('good', 'data')]);
  deployFile(mesh, [{ ...files, Name: 's_uploads' }, db('crashes', 'data', { Name: 's_store' })]);
  runFor(mesh, 30_000);
  const { asks, isDue } = planIn(mesh);
  expect([asks, isDue]).toEqual(hasVolume ? [['s_files'], undefined] : [[], true]);
});

it.each([
  ['replicated', {}],
  ['global', { Mode: { Global: {} } }],
])('the rollback names the anonymous volumes of a %s successor, also once it is stopped', (_, more) => {
  const mesh = releaseMesh(2, { image });
  const files = service('files:good', undefined, more);
  files.TaskTemplate.ContainerSpec.Mounts = [{ Type: 'volume', Target: '/uploads' }];
  deployFile(mesh, [files, db('good', 'data')]);
  deployFile(mesh, [{ ...files, Name: 's_uploads' }, db('crashes', 'data', { Name: 's_store' })]);
  const asked = { asks: ['s_files'], loses: expect.stringContaining('anonymous volumes of s_uploads') };
  expect(planIn(mesh)).toMatchObject(asked);
  order(mesh, { command: 'stop', names: ['s_uploads'] });
  runFor(mesh, 30_000);
  expect(planIn(mesh)).toMatchObject(asked);
  expect(planIn(mesh).isDue).toBeUndefined();
});
