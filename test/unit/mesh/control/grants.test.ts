/** What an admin has given a stack stays granted to it, and nothing else does (rule A10). */

import { expect, it } from 'vitest';
import type { DeployResult } from '../../../../protocol/base/contract/results.ts';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import type { GrantKind } from '../../../../protocol/base/contract/users.ts';
import { accessRuleText } from '../../../../protocol/base/formats/access.ts';
import type { Command } from '../../../../protocol/base/input.ts';
import { copyState } from '../../../../protocol/control/commands/copy-state.ts';
import { executeCommand } from '../../../../protocol/control/commands/execute.ts';
import { listGrants } from '../../../../protocol/control/users/grants.ts';
import { loadObject } from '../../../../protocol/model/objects/store.ts';
import { stackGrantsType } from '../../../../protocol/model/objects/types/stack-grants.ts';
import { readService } from '../../../../protocol/model/services/read.ts';
import { runFor } from '../../../../sim/mesh/mesh.ts';
import { ofKind } from '../findings.ts';
import { CI, content, deploying, PRIVILEGED, secret, spec, usersMesh, volume } from '../users.ts';

const KEY = secret('mail_key');
const PORT = { EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 8080, PublishMode: 'host' }] } };
const DOMAIN = { Labels: { 'shoal.host': 'shop.test' } };
const REMOVAL: Command = { command: 'removeStack', stack: 'shop' };
const shop = (...services: ServiceSpec[]) => deploying('shop', services, { prune: true });
const web = (container = {}, rest = {}) => spec('shop_web', container, rest);
const order = (command: 'grant' | 'revoke', stack: string, kind: GrantKind, name: string): Command => ({
  command,
  stack,
  grants: [{ kind, name }],
});

function scene(...services: ServiceSpec[]) {
  const world = usersMesh(1);
  const must: typeof world.tell = (...args) => {
    expect(world.tell(...args)).toBe('');
    return '';
  };
  const value = { allow: ['192.0.2.0/24'], users: [], ask: null, headers: [] };
  must({ command: 'putObject', type: 'access-rule', name: 'staff', value });
  must({ command: 'setFile', file: content('mail_key'), stack: null });
  if (services.length > 0) must(shop(...services));
  runFor(world.mesh, 15_000);
  /** Tells which rule a file without one would get. */
  const ruleAfter = (command: Command) => {
    const state = copyState(world.state());
    const [result] = executeCommand(state, command as never) as DeployResult[];
    return accessRuleText(readService(state.table, result!.id)!.spec);
  };
  return { ...world, must, ruleAfter };
}

it('a deployer undoes a revert by a deploy or a rollback, and gives the secret to a new service', () => {
  const { must, tried } = scene(web(KEY, DOMAIN));
  must(shop(web()), CI);
  expect(tried(shop(web(KEY, DOMAIN), spec('shop_worker', KEY)))).toBe('');
  expect(tried({ command: 'rollback', service: 'shop_web' })).toBe('');
  expect(tried({ command: 'rollbackStack', stack: 'shop' })).toBe('');
  expect(tried(deploying('pr-1', [spec('pr-1_web', KEY)]))).toContain('the secret mail_key');
});

it.each([
  ['port', '8080', PORT],
  ['domain', 'shop.test', DOMAIN],
] as const)('a dropped %s is reserved until it is revoked', (kind, name, rest) => {
  const { must, tell } = scene(web({}, rest));
  must(REMOVAL, CI);
  const bank = deploying('bank', [spec('bank_web', {}, rest)]);
  expect(tell(bank)).toContain(`\`shoal stack revoke shop --${kind} ${name}\``);
  expect(tell(order('grant', 'bank', kind, name))).toContain('reserved for the stack shop');
  must(order('revoke', 'shop', kind, name));
  must(bank);
});

it.each(['staff', 'staff, except /health'])('a domain comes back only with its rule: %s', (rule) => {
  const withRule = (text: string) => web({}, { Labels: { ...DOMAIN.Labels, 'shoal.access': text } });
  const { must, tried, ruleAfter } = scene(withRule(rule));
  must(REMOVAL, CI);
  must(order('grant', 'shop', 'domain', 'shop.test'));
  expect(ruleAfter(shop(web({}, DOMAIN)))).toBe(rule);
  for (const text of ['public', 'staff, except /admin'])
    expect(tried(shop(withRule(text)))).toContain('may not');
  expect(tried(shop(withRule(rule)))).toBe('');
});

it.each(['a deployer', 'an admin'])('a domain that %s has made private does not come back open', (who) => {
  const withRule = (text: string) => web({}, { Labels: { ...DOMAIN.Labels, 'shoal.access': text } });
  const { must, tell, tried, ruleAfter } = scene(web({}, DOMAIN));
  if (who === 'a deployer') must(shop(withRule('staff')), CI);
  else {
    must(shop(withRule('staff')));
    must(order('revoke', 'shop', 'domain', 'shop.test'));
    must(order('grant', 'shop', 'domain', 'shop.test'));
  }
  must(REMOVAL, CI);
  expect(ruleAfter(shop(web({}, DOMAIN)))).toBe('staff');
  // After a removal by 0.8, only the grant has the rule.
  must({ command: 'removeObject', type: 'kept-rules', name: 'shop' });
  expect(tried(shop(web({}, DOMAIN)))).toContain('`shoal.access: staff`: add that label');
  expect(tell(shop(web({}, DOMAIN)))).toMatch(ofKind('access-rules', 'shop.test', 'lose'));
  expect(tried(shop(withRule('staff')))).toBe('');
  must(shop(withRule('public')));
  must(REMOVAL, CI);
  expect(tried(shop(withRule('public')))).toBe('');
});

it('a grant keeps the address of a port, and a volume read-only', () => {
  const given = (binding: string, ReadOnly: boolean) =>
    web({ Labels: { 'shoal.port-addresses': binding }, Mounts: [volume('media', { ReadOnly })] }, PORT);
  const { must, tried } = scene(given('127.0.0.1:8080:80/tcp', true));
  must(REMOVAL, CI);
  expect(tried(shop(given('127.0.0.1:8080:80/tcp', true)))).toBe('');
  expect(tried(shop(given('127.0.0.1:8080:81/tcp', false)))).toContain('--port 8080 --volume media`');
});

it('what only a privileged service has is not granted, unlike what it shares', () => {
  const vpn = spec('shop_vpn', { ...PRIVILEGED, ...KEY });
  const { must, tell, tried } = scene(web(), vpn);
  must(shop(vpn), CI);
  expect(tried(shop(vpn, web()))).toBe('');
  expect(tell(order('grant', 'shop', 'secret', 'mail_key'))).toContain('belongs to shop_vpn');
  must(order('grant', 'sh*', 'secret', 'mail_key'));
  expect(tried(shop(vpn, web(KEY)))).toContain('mail_key, which belongs to shop_vpn: ask an admin to deploy');
});

it("a backup's secret is not granted", () => {
  const backup = JSON.stringify([{ to: '/b', schedule: '@daily', password: 'mail_key' }]);
  const { must, tell, tried } = scene();
  must(order('grant', 'pr-*', 'secret', 'mail_key'));
  must(shop(web({ Mounts: [volume('shop_db')] }, { Labels: { 'shoal.backup': backup } })));
  expect(tried(deploying('pr-1', [spec('pr-1_web', KEY)]))).toContain('mail_key of a backup');
  expect(tell(order('grant', 'shop', 'secret', 'mail_key'))).toContain('belongs to a backup');
});

it('previews share a secret that they cannot set, and keep no grant once it is revoked', () => {
  const { must, tried, state } = scene();
  must(order('grant', 'pr-*', 'secret', 'mail_key'));
  for (const stack of ['pr-1', 'pr-2']) must(deploying(stack, [spec(`${stack}_web`, KEY)]), CI);
  const files = [content('mail_key', 'two')];
  expect(tried(deploying('pr-1', [spec('pr-1_web', KEY)], { files }))).toContain('may not');
  must(order('revoke', 'pr-*', 'secret', 'mail_key'));
  expect(loadObject(state(), stackGrantsType, 'pr-*')).toEqual({ grants: [], revoked: ['secret mail_key'] });
  must({ command: 'scale', service: 'pr-1_web', replicas: 2 });
  expect(listGrants(state(), null)).toEqual([]);
});

it("a deployer's first change keeps what it drops from a service with a volume", () => {
  const data = { Mounts: [volume('shop_data')] };
  const { must } = scene(web({ ...data, ...KEY }));
  must(shop(web(data)), CI);
  must(shop(web({ ...data, ...KEY })), CI);
});

it("a restore grants what it brings back, and an admin's removal of the stack ends every grant", () => {
  const { must, tried, state } = scene();
  must(shop(spec('shop_db')), CI);
  must(deploying('shop', [web(KEY)], { exact: true }));
  must(shop(web()), CI);
  expect(tried(shop(web(KEY)))).toBe('');
  must(REMOVAL);
  expect(listGrants(state(), null)).toEqual([]);
});

const RESTORE = deploying('shop', [web(KEY, DOMAIN)], { exact: true });
const REVOCATION = order('revoke', 'shop', 'secret', 'mail_key');

it.each<[string, Command[]]>([
  ['the stack', [REVOCATION]],
  ['a stack that was removed since', [REVOCATION, REMOVAL]],
  [
    'a pattern',
    [REMOVAL, order('grant', 'sh*', 'secret', 'mail_key'), order('revoke', 'sh*', 'secret', 'mail_key')],
  ],
])('a restore brings back no grant that was revoked from %s, but an admin can', (_, steps) => {
  const { must, tried } = scene(web(KEY, DOMAIN));
  for (const step of [...steps, RESTORE]) must(step);
  must(shop(web()), CI);
  expect(tried(shop(web({}, DOMAIN)))).toBe('');
  expect(tried(shop(web(KEY)))).toContain('the secret mail_key');
  must(order('grant', 'shop', 'secret', 'mail_key'));
  must(RESTORE);
  must(shop(web()), CI);
  expect(tried(shop(web(KEY)))).toBe('');
});

it('a restore gives a present stack nothing back that was revoked, until it is granted again', () => {
  const { must, tell } = scene(web(KEY, DOMAIN));
  must(shop(web()));
  must(RESTORE);
  must(REVOCATION);
  must(shop(web()), CI);
  expect(tell(RESTORE)).toContain('`shoal stack grant shop --secret mail_key`');
  must(order('grant', 'shop', 'secret', 'mail_key'));
  must(RESTORE);
});

it('a restore advises one command for all that was revoked, and no wider grant than it needs', () => {
  const media = { Mounts: [{ Type: 'volume', Source: 'media', Target: '/media', ReadOnly: true }] };
  const saved = web({ ...KEY, ...media });
  const { must, tell } = scene();
  must(shop(saved));
  must(REVOCATION);
  must(order('revoke', 'shop', 'volume', 'media'));
  must(deploying('shop', [web()], { confirm: 'all' }));
  expect(tell(deploying('shop', [saved], { exact: true }))).toContain('--volume media:ro --secret mail_key`');
});

it('a restore needs no grant for a domain that has gone to another stack', () => {
  const { must } = scene(web(KEY, DOMAIN));
  must(order('revoke', 'shop', 'domain', 'shop.test'));
  must(shop(web(KEY)));
  must(order('grant', 'bank', 'domain', 'shop.test'));
  must(RESTORE);
});

it('a new mesh gets no grant that was revoked before the backup, although a service still uses it', () => {
  const old = scene(web(KEY, DOMAIN));
  old.must(REVOCATION);
  const value = loadObject(old.state(), stackGrantsType, 'shop');
  const { must, state } = scene();
  must({ command: 'putObject', type: 'stack-grants', name: 'shop', value });
  must(RESTORE);
  expect(listGrants(state(), null).map(({ kind }) => kind)).toEqual(['domain']);
});

it("a deployer takes no name from another stack's deeper wildcard", () => {
  const { must, tried } = scene();
  must(deploying('bank', [spec('bank_web', {}, { Labels: { 'shoal.host': '*.app.preview.test' } })]));
  expect(tried(shop(web({}, { Labels: { 'shoal.host': 'a.app.preview.test' } })))).toContain('may not');
});

it('a deployer hears of what it drops for good', () => {
  const { state } = scene(web(KEY, { Labels: { 'shoal.metrics': 'true' } }));
  const results = executeCommand(copyState(state()), {
    command: 'deploy',
    stack: 'shop',
    services: [web()],
    user: CI,
  });
  expect(JSON.stringify(results)).toContain('shop_web loses the label shoal.metrics, which only an admin');
});

it.each([
  { command: 'rollback', service: 'shop_web' },
  { command: 'rollbackStack', stack: 'shop' },
] as const)("a deployer's $command returns a dropped domain, but nothing that needs an admin", (rollback) => {
  const { must, held } = scene(web(KEY, { Labels: { ...DOMAIN.Labels, 'shoal.metrics': 'true' } }));
  must(shop(web()), CI);
  must(rollback, CI);
  expect(held('shop_web')?.spec).toMatchObject(DOMAIN);
  expect(held('shop_web')?.spec.Labels?.['shoal.metrics']).toBeUndefined();
});

it('a granted volume may exist on a host already', () => {
  const { must, tried, state } = scene();
  const service = web({ Mounts: [volume('media')] }, { Labels: { 'shoal.external': 'media' } });
  const deploy = deploying('shop', [service], { volumes: { found: { media: [state().self] }, silent: [] } });
  expect(tried(deploy)).toMatch(/`shoal stack grant shop --volume media`$/);
  must(order('grant', 'shop', 'volume', 'media'));
  expect(tried(deploy)).toBe('');
});

it('a refusal lists everything, with one command', () => {
  const { tried } = scene();
  const services = [web(KEY, PORT), spec('shop_api', KEY, DOMAIN)];
  expect(tried(shop(...services))).toBe(
    'the user ci may not give shop_web the port 8080, the secret mail_key; nor shop_api the domain shop.test, the secret mail_key: ' +
      'ask an admin to run `shoal stack grant shop --port 8080 --secret mail_key --domain shop.test`',
  );
  expect(tried(shop(...services, spec('shop_vpn', PRIVILEGED)))).toMatch(
    /`privileged`.*--port 8080.*the rest$/,
  );
});

it('refuses wrong grants', () => {
  const { tell } = scene();
  expect(tell(order('grant', 'shop', 'port', '8080:80'))).toContain('without the port of the container');
  expect(tell(order('grant', 'shop', 'volume', '/srv/a'))).toContain('--mount');
  expect(tell(order('grant', 'pr-*', 'port', '80'))).toContain('only one stack');
  expect(tell(order('grant', '*', 'secret', 'mail_key'))).toContain('every stack');
  expect(tell(order('revoke', 'shop', 'port', '80'))).toContain('has no grant');
  expect(tell(order('grant', 'shop', 'port', '80'), CI)).toContain('may not');
});
