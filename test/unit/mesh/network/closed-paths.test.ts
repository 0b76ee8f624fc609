/** The proxy closes what an access rule can no longer protect (rules E17, E24). */

import { expect, it } from 'vitest';
import { readDomainRoutes } from '../../../../protocol/base/formats/route.ts';
import type { Command } from '../../../../protocol/base/input.ts';
import { dryRunCommand } from '../../../../protocol/control/commands/change-plan.ts';
import { copyState } from '../../../../protocol/control/commands/copy-state.ts';
import { executeCommand } from '../../../../protocol/control/commands/execute.ts';
import { refuseStackRemoval } from '../../../../protocol/control/commands/services/remove.ts';
import { planComposeDown } from '../../../../protocol/control/down/plan.ts';
import { setAccessRuleCommands } from '../../../../protocol/network/domains/access/rules.ts';
import { accessRulesOfRoute } from '../../../../protocol/network/domains/access/sites.ts';
import { proxyPlan } from '../../../../protocol/network/domains/proxy.ts';
import { heal, runFor, split } from '../../../../sim/mesh/mesh.ts';
import { CI, deploying, spec, usersMesh } from '../users.ts';

const OFFICE = spec('shop_office', {}, { Labels: { 'shoal.host': 'a.test/admin', 'shoal.access': 'sso' } });

function privatePathOfOpenSite() {
  const world = usersMesh(2);
  world.tell(
    deploying('www', [spec('www_auth'), spec('www_web', {}, { Labels: { 'shoal.host': 'a.test' } })]),
  );
  const plan = setAccessRuleCommands(world.state(), { name: 'sso', ask: 'www_auth:80' }, undefined);
  for (const command of 'commands' in plan ? plan.commands : []) world.tell(command);
  world.tell(deploying('shop', [OFFICE]));
  /** A pruned service goes only once the deploy has worked. */
  const tell: typeof world.tell = (...args) => {
    const refusal = world.tell(...args);
    runFor(world.mesh, 15_000);
    return refusal;
  };
  return { ...world, tell, plan: () => proxyPlan(world.state(2))! };
}

it("a private path that a deployer drops does not fall to another stack's open service", () => {
  const { tell, state, plan } = privatePathOfOpenSite();
  const dropping = deploying('shop', [spec('shop_db')], { prune: true });
  const answer = (user?: object) =>
    JSON.stringify(executeCommand(copyState(state()), { ...dropping, user } as never));
  expect(answer()).toContain('www_web would then answer it for everybody');
  expect(answer(CI)).toContain('a.test/admin answers with status 503');
  expect(tell(dropping, CI)).toBe('');
  expect(plan().sites[0]?.routes).toMatchObject([{ path: '/admin', to: { isStopped: true } }, { path: '' }]);
  expect(tell(deploying('shop', [OFFICE]), CI)).toBe('');
  expect(plan().sites[0]?.routes).toMatchObject([{ path: '/admin', lock: { rule: 'sso' } }, { path: '' }]);
});

it.each<Command>([
  { command: 'removeServices', services: ['shop_office'] },
  { command: 'removeStack', stack: 'shop' },
  deploying('shop', [spec('shop_db')], { prune: true }),
])("an admin's $command needs consent to open a private path", (command) => {
  const { tell, plan } = privatePathOfOpenSite();
  expect(tell(command)).toContain('a.test/admin is private, but www_web would then answer it');
  expect(plan().sites[0]?.routes).toMatchObject([{ path: '/admin', lock: { rule: 'sso' } }, { path: '' }]);
  expect(tell({ ...command, confirm: 'all' })).toBe('');
  expect(plan().sites[0]?.routes).toMatchObject([{ path: '' }]);
});

it('so does `unexpose`, and a stack is asked about before anything stops', () => {
  const { tell, state } = privatePathOfOpenSite();
  const routes = readDomainRoutes('a.test/books') as [];
  expect(tell({ command: 'expose', service: 'shop_office', routes })).toBe('');
  expect(tell({ command: 'unexpose', routes })).toContain('a.test/books is private');
  expect(tell({ command: 'unexpose', routes, confirm: 'all' })).toBe('');
  expect(refuseStackRemoval(state(), 'shop')).toMatchObject({ kind: 'unconfirmed' });
  expect(refuseStackRemoval(state(), 'shop', undefined, 'all')).toBeNull();
  expect(planComposeDown(state(), 'shop', { services: null }, undefined)).toMatchObject({
    kind: 'unconfirmed',
  });
  expect(planComposeDown(state(), 'shop', { services: null }, undefined, 'all')).toMatchObject({
    removed: ['shop_office'],
  });
});

it('a stack that expires leaves its private path closed', () => {
  const { mesh, tell, held, plan } = privatePathOfOpenSite();
  const preview = spec('pr_web', {}, { Labels: { ...OFFICE.Labels, 'shoal.host': 'a.test/preview' } });
  expect(tell(deploying('pr', [preview], { expiresMs: 600_000 }))).toBe('');
  runFor(mesh, 1_800_000);
  expect(held('pr_web')).toBeUndefined();
  expect(plan().sites[0]?.routes.find(({ path }) => path === '/preview')).toMatchObject({
    to: { isStopped: true },
  });
});

it('revoking the grant of a dropped private path opens it only to a service that is declared public', () => {
  const { tell, plan, state } = privatePathOfOpenSite();
  const grants = [{ kind: 'domain' as const, name: 'a.test/admin' }];
  const revoke = () => tell({ command: 'revoke', stack: 'shop', grants });
  tell(deploying('shop', [spec('shop_db')], { prune: true }), CI);
  expect(revoke()).toContain('www_web would answer it for everybody');
  expect(plan().sites[0]?.routes).toHaveLength(2);
  tell(
    deploying('www', [spec('www_web', {}, { Labels: { 'shoal.host': 'a.test', 'shoal.access': 'public' } })]),
  );
  expect(dryRunCommand(state(), { command: 'revoke', stack: 'shop', grants })).toMatchObject({
    results: [{ text: 'without the grant, www_web answers a.test/admin for everybody' }],
  });
  expect(revoke()).toBe('');
});

it('a rule is withheld from the proxies while its sign-in admits strangers at any name', () => {
  const { mesh, plan } = privatePathOfOpenSite();
  function isAppliedAfter(finding: object): boolean {
    mesh.world.outside.acts['visit'] = () => ({ ok: true, result: [{ name: 'www_auth:80', ...finding }] });
    runFor(mesh, 30_000);
    return plan().rules.has('sso');
  }
  expect(isAppliedAfter({ fault: 'admits', isForAnyName: false })).toBe(true);
  expect(isAppliedAfter({ fault: 'admits', isForAnyName: true })).toBe(false);
  expect(isAppliedAfter({ fault: undefined })).toBe(false);
  expect(isAppliedAfter({ fault: null })).toBe(true);
});

it.each(['service', 'domain'])(
  'a rule of a %s that is set again wins over the other side of a partition',
  (kind) => {
    const { mesh, tell, state, plan } = privatePathOfOpenSite();
    function setPrivate(isPrivate: boolean, host: number): void {
      const change = { name: 'sso', [isPrivate ? 'domains' : 'removeDomains']: ['a.test'] };
      const planned = setAccessRuleCommands(state(host), change, undefined);
      const access = isPrivate ? 'sso' : 'public';
      if (kind === 'service')
        tell({ command: 'expose', service: 'www_web', routes: [], access }, undefined, host);
      else
        for (const command of 'commands' in planned ? planned.commands : []) tell(command, undefined, host);
    }
    const rulesOfRoot = () => accessRulesOfRoute(plan().sites[0]!.routes.at(-1)!).map(({ rule }) => rule);
    setPrivate(true, 1);
    split(mesh, [mesh.hosts[0]!], [mesh.hosts[1]!]);
    setPrivate(false, 2);
    setPrivate(true, 1);
    expect(rulesOfRoot()).toEqual([]);
    heal(mesh);
    runFor(mesh, 60_000);
    expect(rulesOfRoot()).toEqual(['sso']);
  },
);

it.each(['a.b.test/admin', '*.b.test/admin'])(
  "the dropped path %s does not fall to a wildcard's open route",
  (path) => {
    const { tell, plan } = privatePathOfOpenSite();
    tell(deploying('all', [spec('all_web', {}, { Labels: { 'shoal.host': '*.b.test, a.b.test/x' } })]));
    tell(
      deploying('shop', [{ ...OFFICE, Labels: { ...OFFICE.Labels, 'shoal.host': path } }], {
        confirm: 'all',
      }),
    );
    expect(tell(deploying('shop', [spec('shop_db')], { prune: true }), CI)).toBe('');
    expect(plan().sites.find(({ name }) => name === 'a.b.test')?.routes).toMatchObject([
      { path: '/admin', to: { isStopped: true } },
      { path: '/x' },
      { path: '', wildcard: '*.b.test' },
    ]);
  },
);
