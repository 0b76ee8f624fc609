/** `only` makes paths private, and nothing private becomes open without a word (rule E17). */

import { expect, it } from 'vitest';
import { accessOf } from '../../../../protocol/base/formats/access.ts';
import { readRoutes } from '../../../../protocol/base/formats/route.ts';
import type { Command } from '../../../../protocol/base/input.ts';
import type { State } from '../../../../protocol/base/state.ts';
import { copyOf } from '../../../../protocol/control/commands/copy-state.ts';
import { carryOut } from '../../../../protocol/control/commands/execute.ts';
import { hostBody } from '../../../../protocol/membership/verdict/view.ts';
import { listAccess } from '../../../../protocol/network/domains/access/rules.ts';
import { proxyPlan } from '../../../../protocol/network/domains/proxy.ts';
import { domainsOf } from '../../../../protocol/network/domains/routes.ts';
import { listDomains } from '../../../../protocol/views/queries/domains.ts';
import { listRisks } from '../../../../protocol/views/risks/index.ts';
import { ofKind } from '../findings.ts';
import { CI, deploying, usersMesh } from '../users.ts';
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
    answer: (command: Command) => JSON.stringify(carryOut(copyOf(world.state()), command as never)),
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

it.each([1, 2, 3])('no change opens a path without a word, a refusal or a note (seed %i)', (seed) => {
  const { tell, answer, state } = withStaff();
  let openings = 0;
  for (const { command, user } of routeChanges(seed, 150, [ONLY, 'staff, only /admin/api'])) {
    const [before, said, asked] = [visits(state()), answer({ ...command, user }), JSON.stringify(command)];
    if (said.startsWith('{"code"')) continue;
    tell(command, user);
    for (const [at, { name, path, opener }] of visits(state()).entries()) {
      if (!opener || !before[at]?.isPrivate) continue;
      openings++;
      const written = command.command === 'expose' ? command.access : undefined;
      const word = written ?? accessOf(opener.spec) ?? '';
      if (asked.includes(opener.name) && /public|except/.test(word)) continue;
      const noted = [...said.matchAll(/now answers ([^\s/]+)(\S*)/g)].some(
        ([, host, start = '']) => [name, '*.preview.test'].includes(host!) && path.startsWith(start),
      );
      expect(noted, `${name}${path} after ${asked}: ${said}`).toBe(true);
    }
  }
  expect(openings).toBeGreaterThan(3);
});

it('a second name that bypasses a private path is named, and `only` closes it', () => {
  const { tell, answer, risks, state } = withStaff();
  tell(shop('a.test', 'public', OFFICE));
  expect(risks()).toEqual([]);
  const routes = readRoutes('b.test') as [];
  expect(answer({ command: 'expose', service: 'shop_web', routes })).toMatch(/"open-path".*b\.test\/admin/);
  const second = shop('a.test, b.test, www.a.test -> a.test', 'public', OFFICE);
  expect(answer(second)).toMatch(/"open-path".*b\.test\/admin.*staff, only \/admin/);
  expect([tell(second), risks()]).toEqual(['', ['b.test/admin']]);
  expect([tell(shop('a.test, b.test, b.test/admin', 'public', OFFICE)), risks()]).toEqual(['', []]);
  expect(tell(shop('a.test, b.test', 'staff, only /admn'))).toMatch(ofKind('access-rules', 'a.test/admin'));
  expect([tell(shop('a.test, b.test', ONLY)), risks()]).toEqual(['', []]);
  expect(listDomains(state()).map((one) => one.routes[0]?.access)).toEqual([ONLY, ONLY]);
  expect(listAccess(state()).locks).toMatchObject([{ only: ['/admin'] }]);
});

it('an open route may lie beside a private path, but needs `public` below it', () => {
  const { tell, risks } = withStaff();
  expect([tell(shop('a.test', undefined, OFFICE)), risks()]).toEqual(['', ['a.test']]);
  expect([tell(shop('a.test', ONLY, site('shop_api', 'a.test/api'))), risks()]).toEqual(['', []]);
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

it('`only` is refused beside a host of 0.5', () => {
  const { answer, state } = withStaff(2);
  Object.assign(hostBody(state(), state(2).self)!, { level: 10 });
  expect(answer(shop('a.test', ONLY))).toContain('NOT_ALLOWED');
  expect(answer(shop('a.test', 'staff'))).not.toContain('NOT_ALLOWED');
});
