/** No failed release opens a private site, or locks its visitors out (rules E22, E28). */

import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { domainRuleType } from '../../../../protocol/model/objects/types/access.ts';
import {
  removeRuleCommand,
  setAccessRuleCommands,
} from '../../../../protocol/network/domains/access/rules.ts';
import { type Mesh, runFor, stateOf } from '../../../../sim/mesh/mesh.ts';
import {
  at,
  begin,
  behindDomain,
  deployChecking,
  deployFile,
  openPorts,
  order,
  overlayMesh,
  RETURNS,
  routeAt,
  service,
  YES,
} from './stack.ts';

function attach(mesh: Mesh, name: string, rule = 'staff'): void {
  order(mesh, { command: 'putObject', type: domainRuleType.type, name, value: { rule, except: [] } });
}

function startWithRules(...specs: ServiceSpec[]): Mesh {
  const mesh = overlayMesh();
  const value = { allow: [], users: [{ name: 'ann', hash: HASH }], ask: null, headers: [] };
  for (const name of ['staff', 'guests'])
    order(mesh, { command: 'putObject', type: 'access-rule', name, value });
  attach(mesh, 'private.test');
  deployFile(mesh, specs);
  return mesh;
}

const HASH = `$2a$10$${'a'.repeat(53)}`;
const web = (version: string, name: string, rule?: string) =>
  service(`web:${version}-80`, undefined, at(name, rule));

it('a good release that leaves a private name is public when its command returns', () => {
  const mesh = startWithRules(web('one', 'private.test'));
  const eachLook = () => {
    if (!routeAt(mesh, 'b.test')?.lock) expect(behindDomain(mesh, 'b.test')).not.toContain('web:one-80');
  };
  expect(deployFile(mesh, [web('two', 'b.test', 'public')], { eachLook })).toBe(true);
  expect(routeAt(mesh, 'b.test')?.lock).toBeUndefined();
});

it('a public name stays public beside a private one', () => {
  const both = (version: string, name: string) => web(version, `private.test:80, ${name}`, 'public');
  const mesh = startWithRules(both('one', 'a.test'));
  deployChecking(mesh, [both('bad', 'b.test')], () =>
    expect([routeAt(mesh, 'a.test')?.lock, routeAt(mesh, 'b.test')?.lock]).toEqual([undefined, undefined]),
  );
});

it('a release that moves between two private names asks for only one password', () => {
  const mesh = startWithRules(web('one', 'private.test'));
  attach(mesh, 'b.test', 'guests');
  deployChecking(mesh, [web('bad', 'b.test')], () => expect(routeAt(mesh, 'b.test')?.lock).toBeUndefined());
});

it('an automatic rollback opens no port round a rule that its name has got meanwhile', () => {
  const mesh = startWithRules(service('web:one-80', 8080, { ...at('a.test'), ...RETURNS }));
  begin(mesh, [service('web:bad-80', undefined, { ...at('a.test'), ...RETURNS })]);
  attach(mesh, 'a.test');
  runFor(mesh, 30_000);
  expect([openPorts(mesh), behindDomain(mesh, 'a.test')]).toEqual([[], ['web:one-80']]);
});

it('a rule that still protects an old release is neither removed nor joined by a second password', () => {
  const mesh = startWithRules(web('one', 'a.test', 'guests'));
  deployFile(mesh, [web('bad', 'a.test', 'public')], YES);
  const state = stateOf(mesh.hosts[0]!);
  expect(removeRuleCommand(state, 'guests')).toMatchObject({ message: expect.stringContaining('s_web') });
  expect(setAccessRuleCommands(state, { name: 'staff', domains: ['a.test'] })).toMatchObject({
    message: expect.stringContaining('would each ask for a password'),
  });
});
