/** `only` makes paths private, and nothing private becomes open without a word (rule E17). */

import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { diagnoseSignInService } from '../../../../agent/features/domains/visit.ts';
import { CONFIRM_ALL } from '../../../../protocol/base/failures/consent.ts';
import { accessRuleText, domainAccessLabelOf } from '../../../../protocol/base/formats/access.ts';
import { DEPENDS_ON_LABEL, PROXY_OPTIONS_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { readDomainRoutes } from '../../../../protocol/base/formats/route.ts';
import type { Command } from '../../../../protocol/base/input.ts';
import type { State } from '../../../../protocol/base/state.ts';
import { copyState } from '../../../../protocol/control/commands/copy-state.ts';
import { executeCommand } from '../../../../protocol/control/commands/execute.ts';
import { isOpen } from '../../../../protocol/model/services/releases/record.ts';
import { withSpecLabels } from '../../../../protocol/model/services/write.ts';
import { listAccessRules } from '../../../../protocol/network/domains/access/rules.ts';
import { accessRulesOfRoute, protectsPath } from '../../../../protocol/network/domains/access/sites.ts';
import { proxyPlan } from '../../../../protocol/network/domains/proxy.ts';
import { domainsOf } from '../../../../protocol/network/domains/routes.ts';
import { listDomains } from '../../../../protocol/views/queries/domains.ts';
import { authServiceTests } from '../../../../protocol/views/queries/visits.ts';
import { listRisks } from '../../../../protocol/views/risks/index.ts';
import { runFor, runUntilTrue } from '../../../../sim/mesh/mesh.ts';
import { ofKind } from '../findings.ts';
import { CI, deploying, spec, usersMesh } from '../users.ts';
import { NAMES, PATHS, routeChanges, STAFF, site } from './route-changes.ts';

const ONLY = 'staff, only /admin';
const OFFICE = site('shop_office', 'a.test/admin', 'staff');
const shop = (host: string, access?: string, ...more: (typeof OFFICE)[]) =>
  deploying('shop', [site('shop_web', host, access), ...more], { prune: true });

function withStaff(hosts = 1) {
  const world = usersMesh(hosts);
  world.tell(STAFF);
  return {
    ...world,
    answer: (command: Command) => JSON.stringify(executeCommand(copyState(world.state()), command as never)),
    risks: () => listRisks(world.state()).find(({ kind }) => kind === 'open-path')?.subjects ?? [],
  };
}

/** Reads from the proxy's plan what a stranger gets at each address. */
function visits(state: State) {
  const routes = proxyPlan(state)!.sites.flatMap(({ name, routes }) =>
    routes.map((one) => ({ ...one, name, owner: one.wildcard ?? name })),
  );
  const served = domainsOf(state).flatMap((domain) => domain.routes);
  function visit(name: string, path: string) {
    const [route] = [name, '*.preview.test'].flatMap((host) =>
      routes.filter((one) => one.name === host && path.startsWith(one.path)),
    );
    const { only = [''], except = [] } = route?.lock ?? { only: [] };
    const isExcepted = except.length > 0 && path !== '';
    const isPrivate = only.some((one) => path.startsWith(one)) && !isExcepted;
    const service = served.find((one) => one.name === route?.owner && one.path === route.path)?.service;
    return { name, path, isPrivate, opener: isPrivate ? undefined : service };
  }
  return NAMES.flatMap((name) => PATHS.map((path) => visit(name, path)));
}

it.each([1, 2, 3])('no change opens a path without a word or consent (seed %i)', (seed) => {
  const { mesh, tell, answer, state } = withStaff();
  let openings = 0;
  for (const { command, user } of routeChanges(seed, 150, [ONLY, 'staff, only /admin/api'])) {
    const [before, said, asked] = [visits(state()), answer({ ...command, user }), JSON.stringify(command)];
    const questions = [...said.matchAll(/([^\s/"]+)([^\s"]*) is private, but \S+ would then answer/g)];
    const isAsked = questions.length > 0 && JSON.parse(said).kind === 'unconfirmed';
    if (said.startsWith('{"code"') && !isAsked) continue;
    tell(isAsked ? { ...command, confirm: CONFIRM_ALL } : command, user);
    runUntilTrue(mesh, 120_000, () =>
      [...state().services.values()].every((one) => !one.releases.some(isOpen)),
    );
    for (const [at, { name, path, opener }] of visits(state()).entries()) {
      if (!opener || !before[at]?.isPrivate) continue;
      openings++;
      const written = command.command === 'expose' ? command.access : undefined;
      const word = written ?? domainAccessLabelOf(opener.spec) ?? '';
      if (asked.includes(opener.name) && /public|except/.test(word)) continue;
      const isNamed = questions.some(
        ([, host, start = '']) => [name, '*.preview.test'].includes(host!) && path.startsWith(start),
      );
      expect(isAsked && isNamed, `${name}${path} after ${asked}: ${said}`).toBe(true);
    }
  }
  expect(openings).toBeGreaterThan(3);
});

it('a second name that bypasses a private path needs consent, and `only` closes it', () => {
  const { tell, answer, risks, state } = withStaff();
  tell(shop('a.test', 'public', OFFICE));
  expect(risks()).toEqual([]);
  const routes = readDomainRoutes('b.test') as [];
  expect(answer({ command: 'expose', service: 'shop_web', routes })).toMatch(/"open-path".*b\.test\/admin/);
  const second = shop('a.test, b.test, www.a.test -> a.test', 'public', OFFICE);
  expect(answer(second)).toMatch(/"open-path".*b\.test\/admin.*staff, only \/admin/);
  expect(JSON.parse(answer(second))).toMatchObject({ kind: 'unconfirmed' });
  expect([tell(second), risks()]).toEqual([expect.stringMatching(ofKind('open-path', 'b.test/admin')), []]);
  expect([tell({ ...second, confirm: CONFIRM_ALL }), risks()]).toEqual(['', ['b.test/admin']]);
  expect([tell(shop('a.test, b.test, b.test/admin', 'public', OFFICE)), risks()]).toEqual(['', []]);
  expect(tell(shop('a.test, b.test', 'staff, only /admn'))).toMatch(ofKind('access-rules', 'a.test/admin'));
  expect([tell(shop('a.test, b.test', ONLY)), risks()]).toEqual(['', []]);
  expect(listDomains(state()).map((one) => one.routes[0]?.access)).toEqual([ONLY, ONLY]);
  expect(listAccessRules(state()).locks).toMatchObject([{ only: ['/admin'] }]);
});

it('an open route may lie beside a private path, but needs `public` below it', () => {
  const { mesh, tell, risks } = withStaff();
  expect([tell(shop('a.test', undefined, OFFICE)), risks()]).toEqual(['', ['a.test']]);
  expect(tell(shop('a.test', ONLY, site('shop_api', 'a.test/api')))).toBe('');
  runFor(mesh, 30_000);
  expect(risks()).toEqual([]);
  expect(tell(shop('a.test', ONLY, site('shop_api', 'a.test/admin/api')))).toMatch(ofKind('access-rules'));
  expect(tell(shop('a.test'))).toMatch(ofKind('access-rules'));
});

it.each([undefined, 'staff', ONLY])(
  'a deployer opens nothing with `only` where an admin wrote %s',
  (label) => {
    const { tell, tried } = withStaff();
    tell(shop('a.test', label));
    expect(tried(shop('a.test', 'staff,only /x'))).toContain('may not');
    expect(tell({ command: 'removeStack', stack: 'shop' }, CI)).toBe('');
    expect(tried(shop('a.test', 'staff,only /x'))).toContain('may not');
    expect(tried(shop('a.preview.test', ONLY), { ...CI, access: 'staff' })).toContain('may not');
    expect(tried(shop('a.preview.test', ONLY))).toContain('may not');
    expect(tried(shop('a.test', label))).toBe('');
  },
);

it('a dropped private path stays closed beside a service whose `only` does not cover it', () => {
  const { tell, state } = withStaff();
  tell(deploying('www', [site('www_web', 'a.test', 'staff, only /x')]));
  tell(deploying('shop', [OFFICE]));
  tell({ command: 'removeStack', stack: 'shop' }, CI);
  expect(proxyPlan(state())?.sites[0]?.routes[0]).toMatchObject({ path: '/admin', to: { isStopped: true } });
});

it('`only` does not pass for the rule of a whole name', () => {
  const { tell, answer } = withStaff();
  tell(shop('a.test'));
  tell({ command: 'expose', service: 'shop_web', routes: [], access: ONLY });
  expect(answer({ command: 'removeStack', stack: 'shop' })).toMatch(/"ended-rule".*staff, only \/admin/);
  tell({ command: 'putObject', type: 'domain-rule', name: 'a.test', value: { rule: 'staff', except: [] } });
  expect(answer(shop('a.test', ONLY))).toContain('"still-private"');
  expect(answer(shop('a.test, b.test', ONLY))).toMatch(/"open-path".*b\.test/);
});

function isPrivateAt(state: State, name: string, path: string): boolean {
  const { routes } = proxyPlan(state)!.sites.find((one) => one.name === name)!;
  const route = routes.find((one) => path.startsWith(one.path))!;
  return accessRulesOfRoute(route).some((one) => protectsPath(one, path));
}

const stripped = (host: string, access: string) =>
  deploying('shop', [
    withSpecLabels(site('shop_web', host, access), { [PROXY_OPTIONS_LABEL]: 'strip-path' }),
  ]);

it('a deployer does not open a path by dropping `strip-path`', () => {
  const { tell, state } = withStaff();
  expect([tell(stripped('a.test/app', ONLY)), tell(shop('a.test/app', ONLY), CI)]).toEqual(['', '']);
  expect(isPrivateAt(state(), 'a.test', '/app/admin')).toBe(true);
});

it('a path that is written with a stripped prefix is private under the other names too', () => {
  const { tell, state } = withStaff();
  tell(stripped('a.test/app, b.test, c.test/v2', 'staff, only /app/admin'));
  expect(isPrivateAt(state(), 'b.test', '/admin')).toBe(true);
  expect(isPrivateAt(state(), 'c.test', '/v2/admin')).toBe(true);
  expect(isPrivateAt(state(), 'b.test', '/shop')).toBe(false);
});

it('a service with `only` can drop one of its routes', () => {
  const { tell } = withStaff();
  expect([tell(stripped('a.test, a.test/app', ONLY)), tell(stripped('a.test', ONLY))]).toEqual(['', '']);
});

it.each([
  ['a.preview.test', 'staff, only /app/admin', 'a.preview.test/app'],
  ['a.preview.test/app', ONLY, 'a.preview.test/app/admin'],
])('an open route takes no private path from %s with %s', (host, access, taken) => {
  const { tell } = withStaff();
  tell(stripped(host, access));
  for (const user of [CI, undefined])
    expect(tell(deploying('shop', [site('shop_api', taken)]), user)).toMatch(ofKind('access-rules'));
  const open = deploying('shop', [site('shop_api', taken, 'public')]);
  // `public` covers the route that it names, but not a private path below it.
  expect(tell(open)).toEqual(taken.endsWith('/admin') ? '' : expect.stringMatching(ofKind('open-path')));
  expect(tell({ ...open, confirm: CONFIRM_ALL })).toBe('');
});

it.each([
  ['staff', 'staff'],
  ['staff, except /health /admin/*', 'staff, except /health'],
  ['staff, only /old', 'staff, only /admin, only /old'],
  [undefined, ONLY],
])('a release that waits opens no path of the running one, which has %s', (before, meanwhile) => {
  const { tell, held, mesh } = withStaff();
  function release(Image: string, access?: string, more = {}) {
    const { Labels } = withSpecLabels(site('shop_web', 'a.test', access), {
      [DEPENDS_ON_LABEL]: 'shop_db:service_healthy',
    });
    const specs = [spec('shop_db', { Image }), spec('shop_web', { Image }, { Labels })];
    return tell(deploying('shop', specs, more));
  }
  expect(release('web:1', before)).toBe('');
  runFor(mesh, 30_000);
  if (before) expect(release('web:slow-20', ONLY)).toMatch(ofKind('ended-protection', 'shop_web'));
  expect(release('web:slow-20', ONLY, before ? { confirm: CONFIRM_ALL } : {})).toBe('');
  expect(held('shop_web')?.next?.spec).toBeDefined();
  expect(accessRuleText(held('shop_web')!.spec)).toBe(meanwhile);
  runUntilTrue(mesh, 90_000, () => !held('shop_web')?.next?.spec);
  expect(accessRuleText(held('shop_web')!.spec)).toBe(ONLY);
});

it('`only` does not silence the question about the protection of Traefik', () => {
  const labels = { 'traefik.http.middlewares.a.basicauth.users': 'a:b' };
  const web = withSpecLabels(site('shop_web', 'a.test', ONLY), labels);
  expect(withStaff().answer(deploying('shop', [web]))).toContain('"ignored-protection"');
});

it('a sign-in service is tried at a private path, and may have such paths itself', async () => {
  const { tell, state } = withStaff();
  const ask = { service: 'shop_auth', port: 80, path: '/check' };
  tell({ ...STAFF, value: { allow: [], users: [], ask, headers: [] } } as Command);
  tell(shop('a.test/app', ONLY));
  let refused = /^$/;
  const server = createServer(({ headers }, response) =>
    response.writeHead(refused.test(String(headers['x-forwarded-uri'])) ? 401 : 200).end(),
  ).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const endpoints = [`127.0.0.1:${(server.address() as AddressInfo).port}`];
  const visit = () => diagnoseSignInService({ ...authServiceTests(state())[0]!, endpoints });
  expect(await visit()).toMatchObject({ isForAnyName: true });
  for (refused of [/^\/app\/admin$/, /^\/app\/admin\//]) expect((await visit()).fault).toBeNull();
  expect(tell(deploying('shop', [site('shop_auth', 'b.test', ONLY)]))).toBe('');
  expect(tell(deploying('shop', [site('shop_auth', 'b.test', 'staff')]))).toMatch(ofKind('access-rules'));
});
