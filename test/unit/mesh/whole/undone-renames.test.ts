/** Until a rename with data has worked, the rollback of its stack brings the old service back (rule C94). */

import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { planStackRollback } from '../../../../protocol/control/commands/services/stack-rollback.ts';
import { overallStatus } from '../../../../protocol/views/overview/status.ts';
import { stallMain } from '../../../../sim/machine/host.ts';
import { command, type Mesh, runFor, stateOf } from '../../../../sim/mesh/mesh.ts';
import { db, homeOf, image, mountedIn } from '../../../laws/switches.ts';
import { releaseMesh } from '../releases.ts';
import { CI, content, deploying, secret, spec, usersMesh, volume } from '../users.ts';
import {
  at,
  begin,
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

function named(name: string, tag: string, source = 'data', more: Partial<ServiceSpec> = {}): ServiceSpec {
  const spec = db(tag, source, { Name: `s_${name}`, ...more });
  spec.TaskTemplate.ContainerSpec.Healthcheck = { Test: ['CMD', 'true'] };
  return spec;
}

function running(source = 'data'): Mesh {
  const mesh = releaseMesh(2, { image });
  expect(deployFile(mesh, [named('db', 'good', source)])).toBe(true);
  return mesh;
}

function expectReturn(mesh: Mesh, source = 'data'): void {
  const home = mesh.hosts.filter(({ engine }) => engine.volumes.has(source));
  order(mesh, { command: 'rollbackStack', stack: 's', force: true });
  for (let looks = 0; looks < 100; looks++) {
    runFor(mesh, 300);
    expect(mountedIn(mesh).length).toBeLessThan(2);
  }
  expect(namesIn(mesh)).toEqual(['s_db']);
  expect(containersOf(mesh).map(({ plan }) => plan.image)).toEqual(['db:good']);
  expect(mountedIn(mesh)).toEqual([source]);
  expect(mesh.hosts.filter(({ engine }) => engine.volumes.has(source))).toEqual(home);
  expect(planIn(mesh).returns).toEqual([]);
}

it.each([
  ['crashes', 'data', true],
  ['crashes', '/srv/data', true],
  ['missing', 'data', true],
  ['refused', 'data', true],
  ['sick', 'data', undefined],
])('the old service returns if the new one %s on %s', (fault, source, isDue) => {
  const mesh = running(source);
  expect(deployFile(mesh, [named('store', fault, source)])).toBe(false);
  // A container that only fails its check may be converting the files.
  expect([planIn(mesh).isDue, planIn(mesh).asks]).toEqual([isDue, isDue ? [] : ['s_db']]);
  runFor(mesh, 90_000);
  const fixes = overallStatus(stateOf(mesh.hosts[0]!)).troubles.flatMap(({ fixes = [] }) => fixes);
  expect.soft(fixes.map(({ command }) => command)).toContain('shoal rollback s');
  expectReturn(mesh, source);
});

it.each(['store', 'third'])('it returns after a second try as %s has failed too', (name) => {
  const mesh = running();
  deployFile(mesh, [named('store', 'sick')]);
  expect(deployFile(mesh, [named(name, 'crashes')])).toBe(false);
  expect(planIn(mesh).isDue).toBeUndefined();
  expectReturn(mesh);
});

it('a successor that is on its way is never rolled back', () => {
  const mesh = running();
  const home = homeOf(mesh, 'data');
  const host = mesh.hosts.find((one) => one !== home)!;
  // With the same image, no risk to the data holds a rollback back.
  const services = [named('store', 'good')];
  // The task is pending until its host bids, and the answer to the deploy waits for that host too.
  stallMain(home, 500);
  command(mesh, host, { command: 'deploy', stack: 's', prune: true, waits: true, services });
  for (let looks = 0; looks < 40; looks++) {
    runFor(mesh, 100);
    const plan = planStackRollback(stateOf(host), 's');
    expect(plan).toMatchObject({ asks: [], returns: [{ service: 's_db' }] });
    expect(plan).not.toHaveProperty('isDue');
  }
  expect(mountedIn(mesh)).toEqual(['data']);
});

it('nothing goes back by itself with `failure_action: continue`', () => {
  const mesh = running();
  deployFile(mesh, [named('store', 'crashes', 'data', { UpdateConfig: { FailureAction: 'continue' } })]);
  expect(planIn(mesh).isDue).toBeUndefined();
  expectReturn(mesh);
});

it.each([[['next']], [['crashes', 'next']]])('the rename stays once it has worked, after %s', (tags) => {
  const mesh = running();
  for (const tag of tags) expect(deployFile(mesh, [named('store', tag)])).toBe(tag === 'next');
  expect(planIn(mesh).returns.filter(({ replaces }) => replaces)).toEqual([]);
});

it('the rollback of a later deploy leaves a rename whose command was interrupted', () => {
  const mesh = running();
  begin(mesh, [named('store', 'good'), service('web:1')]);
  runFor(mesh, 60_000);
  deployFile(mesh, [service('web:2')], { named: ['s_web'], alsoInFile: ['s_store'] });
  expect(planIn(mesh).returns.map((one) => one.service)).toEqual(['s_web']);
});

it('the old service returns behind an access rule that the rename has added', () => {
  const withData = (spec: ServiceSpec): ServiceSpec => {
    spec.TaskTemplate.ContainerSpec.Mounts = [{ Type: 'volume', Source: 'data', Target: '/data' }];
    return spec;
  };
  const mesh = start(withData(service('web:good-80', 8080, at('a.test'))));
  const value = { allow: ['192.0.2.0/24'], users: [], ask: null, headers: [] };
  order(mesh, { command: 'putObject', type: 'access-rule', name: 'staff', value });
  deployFile(mesh, [withData(service('app:bad-80', undefined, at('a.test', 'staff')))]);
  order(mesh, { command: 'rollbackStack', stack: 's' });
  runFor(mesh, 30_000);
  expect([namesIn(mesh), openPorts(mesh)]).toEqual([['s_web'], []]);
  expect(routeAt(mesh, 'a.test')?.lock).toMatchObject({ rule: 'staff' });
  expect(behindDomain(mesh, 'a.test')).toEqual(['web:good-80']);
});

it.each([
  ['with', true, ['s_db']],
  ['without', false, ['s_db', 's_store']],
])('the previous file ends a failed rename too, %s --prune', (_, prune, names) => {
  const mesh = running();
  deployFile(mesh, [named('store', 'missing')]);
  expect(planIn(mesh).returns).toMatchObject([{ service: 's_db', replaces: ['s_store'] }]);
  expect(deployFile(mesh, [named('db', 'good')], { prune })).toBe(true);
  expect([namesIn(mesh), planIn(mesh).returns]).toEqual([names, []]);
});

it('a new service that has nothing in common with the removed one brings nothing back', () => {
  const mesh = running();
  deployFile(mesh, [service('search:crashes')]);
  expect(planIn(mesh).returns).toEqual([]);
});

it('a deployer brings the old service back, with its own secret and its domain', () => {
  const { mesh, tell, held } = usersMesh(2, { image });
  function release(name: string, Image: string): string {
    const container = { Image, Mounts: [volume('shop_data')], ...secret(`${name}_key`) };
    const services = [spec(name, container, { Labels: { 'shoal.host': 'a.preview.test:80' } })];
    return tell(
      deploying('shop', services, { files: [content(`${name}_key`)], prune: true, waits: true }),
      CI,
    );
  }
  expect(release('shop_db', 'db:good')).not.toContain('may not');
  runFor(mesh, 30_000);
  expect(release('shop_store', 'db:crashes')).toBe('');
  runFor(mesh, 600_000);
  expect(tell({ command: 'rollbackStack', stack: 'shop', force: true }, CI)).toBe('');
  runFor(mesh, 30_000);
  expect(containersOf(mesh).map(({ plan }) => plan.image)).toEqual(['db:good']);
  expect(held('shop_db')?.spec.Labels?.['shoal.host']).toBe('a.preview.test:80');
});
