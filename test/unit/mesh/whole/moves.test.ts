/** An address that passes to another service does not go dark unannounced (rules E28, C91). */

import { expect, it } from 'vitest';
import type { DeployResult } from '../../../../protocol/base/contract/results.ts';
import type { Command } from '../../../../protocol/base/input.ts';
import { runFor } from '../../../../sim/mesh/mesh.ts';
import { infoOf } from '../releases.ts';
import { at, begin, behind, deployFile, on, order, PAUSES, routeAt, service, start } from './stack.ts';

const SHOP = { ...service('shop:good-80', 8080, at('a.test')), Name: 't_shop' };

const warningsIn = (results: DeployResult[]): string[] =>
  results
    .flatMap(({ findings = [] }) => findings.filter(({ level }) => level === 'warning'))
    .map(({ text }) => text);

it('a deploy needs --yes to take what a failed service still serves', () => {
  const mesh = start(service('web:one-80', 8080, at('a.test')));
  deployFile(mesh, [service('web:bad-80', 8081, { ...at('b.test'), ...PAUSES })]);
  expect(() => begin(mesh, [SHOP], { stack: 't' })).toThrow(/port 8080\/tcp, domain a.test.*s_web.*--yes/);
  begin(mesh, [SHOP], { stack: 't', confirm: 'all' });
  runFor(mesh, 30_000);
  expect(behind(mesh, 8080)).toEqual(['shop:good-80']);
  expect(warningsIn(begin(mesh, [SHOP], { stack: 't' }))).toEqual([]);
});

it('a deploy needs --yes to take what the neighbour of a failed service keeps', () => {
  const mesh = start(service('web:one-80', 8080), service('api:one-80'));
  deployFile(mesh, [service('web:one-80', 8081), service('api:bad-80', undefined, PAUSES)]);
  expect(() => begin(mesh, [SHOP], { stack: 't' })).toThrow(/port 8080\/tcp.*s_web.*--yes/);
});

it.each([
  ['an update', service('web:two-80', 8081)],
  ['a rename that has stopped the old service', service('app:two-80', 8081, on('s_default', 'web'))],
])('another stack gets no address that the undo of %s would need', (_, next) => {
  const mesh = start(service('web:one-80', 8080));
  begin(mesh, [next]);
  runFor(mesh, 3_000);
  expect(() => begin(mesh, [SHOP], { stack: 't' })).toThrow(/port 8080\/tcp.*s_web.*--yes/);
});

it('two commands in a row move a port within a stack', () => {
  const mesh = start(service('web:one-80', 8080));
  begin(mesh, [service('web:two-80')]);
  begin(mesh, [service('edge:good-80', 8080)], { prune: false });
  runFor(mesh, 60_000);
  expect(behind(mesh, 8080)).toEqual(['edge:good-80']);
});

it.each([
  [undefined, ''],
  ['staff', '/admin'],
])(
  'a new path with the access rule %s leads to the route "%s" until its release has passed',
  (rule, path) => {
    const web = service('web:one-80', undefined, at('a.test', 'public'));
    const mesh = start(web);
    const value = { allow: ['192.0.2.0/24'], users: [], ask: null, headers: [] };
    order(mesh, { command: 'putObject', type: 'access-rule', name: 'staff', value });
    begin(mesh, [
      web,
      service('office:bad-80', undefined, {
        Labels: { ...at('a.test', rule).Labels, 'shoal.host': 'a.test:80/admin' },
      }),
    ]);
    runFor(mesh, 1_000);
    expect([routeAt(mesh, 'a.test')?.path, routeAt(mesh, 'a.test')?.lock?.rule]).toEqual([path, rule]);
  },
);

it('no warning comes after a good deploy has freed the address', () => {
  const mesh = start(service('web:one-80', 8080, at('a.test')));
  deployFile(mesh, [service('web:two-80', 8081)]);
  expect(warningsIn(begin(mesh, [SHOP], { stack: 't' }))).toEqual([]);
});

it('no warning comes within a stack, where the old owner goes on answering', () => {
  const mesh = start(service('web:one-80', 8080));
  deployFile(mesh, [service('web:bad-80', 8081, PAUSES)]);
  expect(warningsIn(begin(mesh, [service('edge:bad-80', 8080)], { prune: false }))).toEqual([]);
  runFor(mesh, 30_000);
  expect(behind(mesh, 8080)).toEqual(['web:one-80']);
});

it.each<Command>([
  { command: 'stop', names: ['s_web'] },
  { command: 'removeServices', services: ['s_web'] },
])('after an update has mended the new owner, the old one answers until its $command', (ending) => {
  const mesh = start(service('web:good-80', 8080));
  deployFile(mesh, [service('app:bad-80', 8080, PAUSES)]);
  order(mesh, { command: 'update', service: 's_app', change: { image: 'app:fix-80' } });
  runFor(mesh, 30_000);
  expect(behind(mesh, 8080)).toEqual(['web:good-80']);
  expect(infoOf(mesh, 's_web')?.kept).toContainEqual({ kind: 'port', name: '8080/tcp' });
  order(mesh, ending);
  runFor(mesh, 1_000);
  expect(behind(mesh, 8080)).toEqual(['app:fix-80']);
});

it('if an update makes the old owner listen elsewhere, the mended new owner answers', () => {
  const mesh = start(service('web:good-80', 8080));
  deployFile(mesh, [service('web:good-80'), service('edge:bad-80', 8080, PAUSES)]);
  order(mesh, { command: 'update', service: 's_edge', change: { image: 'edge:fix-80' } });
  runFor(mesh, 30_000);
  order(mesh, { command: 'update', service: 's_web', change: { image: 'web:next-3000' } });
  runFor(mesh, 60_000);
  expect(behind(mesh, 8080)).toEqual(['edge:fix-80']);
});
