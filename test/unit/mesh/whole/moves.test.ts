/** An address that passes to another service does not go dark unannounced (rules E28, C91). */

import { expect, it } from 'vitest';
import type { DeployResult } from '../../../../protocol/base/contract/results.ts';
import type { Command } from '../../../../protocol/base/input.ts';
import { runFor } from '../../../../sim/mesh/mesh.ts';
import { infoOf } from '../releases.ts';
import { at, begin, behind, deployFile, order, RETURNS, service, start } from './stack.ts';

const SHOP = { ...service('shop:good-80', 8080, at('a.test')), Name: 't_shop' };

const warningsIn = (results: DeployResult[]): string[] =>
  results
    .flatMap(({ findings = [] }) => findings.filter(({ level }) => level === 'warning'))
    .map(({ text }) => text);

it.each([{}, RETURNS])(
  'a deploy needs --yes to take what a failed service still serves, and then warns once (%j)',
  (policy) => {
    const mesh = start(service('web:one-80', 8080, { ...at('a.test'), ...policy }));
    deployFile(mesh, [service('web:bad-80', 8081, { ...at('b.test'), ...policy })]);
    expect(() => begin(mesh, [SHOP], { stack: 't' })).toThrow(/port 8080\/tcp, domain a.test.*s_web.*--yes/);
    const results = begin(mesh, [SHOP], { stack: 't', dropsDomains: true });
    runFor(mesh, 30_000);
    expect(behind(mesh, 8080)).toEqual(['shop:good-80']);
    expect(warningsIn(results)).toEqual([
      expect.stringMatching(/takes port 8080\/tcp, domain a.test from s_web/),
    ]);
    expect(warningsIn(begin(mesh, [SHOP], { stack: 't' }))).toEqual([]);
  },
);

it('a deploy needs --yes to take what the neighbour of a failed service keeps', () => {
  const mesh = start(service('web:one-80', 8080), service('api:one-80'));
  deployFile(mesh, [service('web:one-80', 8081), service('api:bad-80')]);
  expect(() => begin(mesh, [SHOP], { stack: 't' })).toThrow(/port 8080\/tcp.*s_web.*--yes/);
});

it('a deploy only warns while the update that frees the address is under way', () => {
  const mesh = start(service('web:one-80', 8080));
  begin(mesh, [service('web:two-80', 8081)], { waits: false });
  runFor(mesh, 3_000);
  expect(warningsIn(begin(mesh, [SHOP], { stack: 't' }))).toHaveLength(1);
});

it('no warning comes after a good deploy has freed the address', () => {
  const mesh = start(service('web:one-80', 8080, at('a.test')));
  deployFile(mesh, [service('web:two-80', 8081)]);
  expect(warningsIn(begin(mesh, [SHOP], { stack: 't' }))).toEqual([]);
});

it('no warning comes within a stack, where the old owner goes on answering', () => {
  const mesh = start(service('web:one-80', 8080));
  deployFile(mesh, [service('web:bad-80', 8081)]);
  expect(warningsIn(begin(mesh, [service('edge:bad-80', 8080)], { prune: false }))).toEqual([]);
  runFor(mesh, 30_000);
  expect(behind(mesh, 8080)).toEqual(['web:one-80']);
});

it.each<Command>([
  { command: 'stop', names: ['s_web'] },
  { command: 'removeServices', services: ['s_web'] },
])('after an update has mended the new owner, the old one answers until its $command', (ending) => {
  const mesh = start(service('web:good-80', 8080));
  deployFile(mesh, [service('app:bad-80', 8080)]);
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
  deployFile(mesh, [service('web:good-80'), service('edge:bad-80', 8080)]);
  order(mesh, { command: 'update', service: 's_edge', change: { image: 'edge:fix-80' } });
  runFor(mesh, 30_000);
  order(mesh, { command: 'update', service: 's_web', change: { image: 'web:next-3000' } });
  runFor(mesh, 60_000);
  expect(behind(mesh, 8080)).toEqual(['edge:fix-80']);
});
