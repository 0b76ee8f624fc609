/** A renamed service returns to its addresses, and behind the access rule of its successor (rule C91). */

import { describe, expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { DOMAINS_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { cutPower } from '../../../../sim/machine/host.ts';
import { type Mesh, runFor } from '../../../../sim/mesh/mesh.ts';
import {
  at,
  begin,
  behind,
  behindDomain,
  deployFile,
  namesIn,
  on,
  openPorts,
  order,
  overlayMesh,
  PAUSES,
  routeAt,
  service,
  start,
  startedIn,
  YES,
} from './stack.ts';

function withData(spec: ServiceSpec, name: string, Source = 'data'): ServiceSpec {
  spec.TaskTemplate.ContainerSpec.Mounts = [{ Type: 'volume', Source, Target: '/data' }];
  return { ...spec, Name: `s_${name}` };
}

function startWithRules(...services: ServiceSpec[]): Mesh {
  const mesh = overlayMesh();
  const value = { allow: ['192.0.2.0/24'], users: [], ask: null, headers: [] };
  for (const name of ['staff', 'guests'])
    order(mesh, { command: 'putObject', type: 'access-rule', name, value });
  expect(deployFile(mesh, services)).toBe(true);
  return mesh;
}

const web = (rule?: string, port?: number) =>
  withData(service('app:good-80', port, at('a.test', rule)), 'web');
const bad = (name: string, domain: string, rule?: string, source?: string) =>
  withData(service('app:bad-80', undefined, at(domain, rule)), name, source);

describe.each(['an undo', 'a rollback'])('after %s', (way) => {
  function fail(mesh: Mesh, ...file: ServiceSpec[]): void {
    const isUndone = way === 'an undo';
    expect(deployFile(mesh, isUndone ? file : file.map((one) => ({ ...one, ...PAUSES })), YES)).toBe(false);
    if (!isUndone) order(mesh, { command: 'rollbackStack', stack: 's', force: true });
    runFor(mesh, 30_000);
    expect(startedIn(mesh)).toEqual(['s_web']);
  }

  it.each([
    ['volume', withData(service('site:bad-80'), 'site')],
    ['port', service('site:bad-80', 8080)],
    ['name in DNS', service('site:bad-80', undefined, on('s_default', 'web'))],
  ])('a service with another image and the same %s has given way', (_, successor) => {
    const mesh = start(withData(service('app:good-80', 8080, on('s_default')), 'web'));
    fail(mesh, successor);
    expect(behind(mesh, 8080)).toEqual(['app:good-80']);
  });

  it.each<[string, string | undefined, ServiceSpec[], string | undefined]>([
    ['the rule that the rename has added', undefined, [bad('site', 'a.test', 'staff')], 'staff'],
    ['that rule in place of its own', 'guests', [bad('site', 'a.test', 'staff')], 'staff'],
    ['the rule of its data at another domain', undefined, [bad('site', 'b.test', 'staff')], 'staff'],
    ['that rule of its data in place of its own', 'guests', [bad('site', 'b.test', 'staff')], 'staff'],
    [
      'that rule, although a public service has taken its domain',
      undefined,
      [bad('site', 'b.test', 'staff'), service('notice:good-80', undefined, at('a.test'))],
      'staff',
    ],
    [
      'the rule at its domain, although another successor has its data',
      undefined,
      [withData(service('worker:bad'), 'worker'), service('site:bad-80', undefined, at('a.test', 'staff'))],
      'staff',
    ],
    [
      'no rule of a neighbour',
      undefined,
      [bad('admin', 'b.test', 'guests', 'more'), bad('site', 'c.test')],
      undefined,
    ],
    [
      'its own rule beside a neighbour',
      'staff',
      [bad('admin', 'b.test', 'guests', 'more'), bad('site', 'a.test', 'staff')],
      'staff',
    ],
    [
      'its own rule, and not that of another site',
      'staff',
      [bad('blog', 'b.test', 'guests', 'more')],
      'staff',
    ],
  ])('the old service has %s', (_, own, file, rule) => {
    const mesh = startWithRules(web(own));
    fail(mesh, ...file);
    expect([behindDomain(mesh, 'a.test'), routeAt(mesh, 'a.test')?.lock?.rule]).toEqual([
      ['app:good-80'],
      rule,
    ]);
  });

  it.each([
    [undefined, [8080]],
    ['staff', []],
  ])('a successor with the rule %s leaves the ports %j open', (rule, ports) => {
    const Labels = { [DOMAINS_LABEL]: 'a.test' };
    const mesh = startWithRules(withData(service('app:good-3000', 8080, { Labels }), 'web'));
    fail(mesh, bad('site', 'a.test', rule));
    expect([openPorts(mesh), behindDomain(mesh, 'a.test')]).toEqual([ports, ['app:good-3000']]);
  });

  it('a domain keeps its default port beside another published port', () => {
    const old = withData(service('app:good-3000', 8080, { Labels: { [DOMAINS_LABEL]: 'a.test' } }), 'web');
    old.EndpointSpec!.Ports!.push({ PublishedPort: 9090, TargetPort: 9000 });
    const mesh = startWithRules(old);
    fail(mesh, bad('site', 'a.test', 'staff'));
    expect([openPorts(mesh), behindDomain(mesh, 'a.test')]).toEqual([[9090], ['app:good-3000']]);
  });
});

it('an added domain keeps its default port in the rollback of a service', () => {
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

it('a service that an earlier deploy has pruned, but could only stop, does not return', () => {
  const mesh = start(service('web:good-80', 8080));
  const site = service('site:good-80', 8080);
  begin(mesh, [site]);
  cutPower(mesh.hosts[1]!);
  runFor(mesh, 90_000);
  expect([namesIn(mesh), startedIn(mesh)]).toEqual([['s_site', 's_web'], ['s_site']]);
  deployFile(mesh, [site, service('web:bad-80', undefined, { Name: 's_admin' })]);
  runFor(mesh, 30_000);
  expect(startedIn(mesh)).not.toContain('s_web');
  expect(behind(mesh, 8080)).toEqual(['site:good-80']);
});

it('a service that has kept serving after a failed rename returns if the next rename fails too', () => {
  const mesh = start(service('web:good-80', 8080, on('s_default', 'web')));
  deployFile(mesh, [service('site:bad-80', 8080, PAUSES)]);
  deployFile(mesh, [service('third:bad-80', 8080, on('s_default', 'web'))]);
  runFor(mesh, 30_000);
  expect(behind(mesh, 8080)).toEqual(['web:good-80']);
});

it('the old service returns without a port that another stack has taken', () => {
  const mesh = start(web(undefined, 8080));
  begin(mesh, [bad('site', 'a.test')]);
  begin(mesh, [service('shop:good-80', 8080, { Name: 't_shop' })], { stack: 't', confirm: 'all' });
  runFor(mesh, 120_000);
  expect([behindDomain(mesh, 'a.test'), behind(mesh, 8080)]).toEqual([['app:good-80'], ['shop:good-80']]);
});
